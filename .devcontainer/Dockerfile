# The cluster's programs are pinned for x86-64, which a Mac with Apple silicon emulates.
FROM --platform=linux/amd64 node:26-bookworm

RUN apt-get update \
  && apt-get install --yes --no-install-recommends python3-pip python3-venv \
  && rm -rf /var/lib/apt/lists/*
