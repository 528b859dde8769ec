# The cluster's programs are pinned for x86-64, which a Mac with Apple silicon emulates.
FROM --platform=linux/amd64 python:3.14-bookworm AS python
FROM --platform=linux/amd64 node:26-bookworm

# Debian's Python is too old. This version is that of .python-version.
COPY --from=python /usr/local /usr/local
RUN ldconfig
