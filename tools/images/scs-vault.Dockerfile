# A Vault: the Data Sovereignty node of an enterprise. Built from the root of the repository: docker build -f tools/images/scs-vault.Dockerfile -t scs-vault .
FROM node:26.15.1-slim AS build
# DuckDB's extensions come from the Python package index; DuckDB checks their signatures when it loads them.
RUN apt-get update && apt-get install -y --no-install-recommends python3 python3-pip && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
RUN npm ci --ignore-scripts
RUN node tools/images/lay-out.ts scs-vault /image

FROM node:26.15.1-slim
LABEL org.opencontainers.image.title="scs-vault" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /image/ /
COPY LICENSE NOTICE /app/
RUN chown 65532:65532 /var/lib/scs
ENV NODE_ENV=production
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/node", "--min-semi-space-size=16", "--no-parallel-scavenge", "/app/main.mjs"]
