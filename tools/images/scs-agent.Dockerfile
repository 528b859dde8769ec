# An enterprise's agent. Built from the root of the repository: docker build -f tools/images/scs-agent.Dockerfile -t scs-agent .
FROM node:26.15.1-slim AS build
WORKDIR /source
COPY . .
RUN npm ci --ignore-scripts
RUN node tools/images/lay-out.ts scs-agent /image

FROM node:26.15.1-slim
LABEL org.opencontainers.image.title="scs-agent" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /image/ /
COPY LICENSE NOTICE /app/
ENV NODE_ENV=production
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/node", "--min-semi-space-size=16", "--no-parallel-scavenge", "/app/main.mjs"]
