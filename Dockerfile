# The command stormglass in a container, for computers that do not run Linux with glibc.
#   docker build -t stormglass .
#   docker run --rm -v "${PWD}:/project" -v stormglass:/cache stormglass campaign compose.yaml
# Build it for the processor of your computer, without --platform. See docs/reference/platforms.md.

# The development container uses this stage.
FROM rust:1.100-bookworm AS build
COPY . /source
RUN cargo install --locked --path /source/cli --no-default-features --features registries \
        --root /usr/local --target-dir /tmp/target \
    && rm -rf /tmp/target /source

FROM debian:bookworm-slim
# Registries need the certificates, and deploys need git for their old side. The project belongs to a user of the host.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates git \
    && git config --system safe.directory '*' \
    && mkdir -m 1777 /cache \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/stormglass /usr/local/bin/stormglass
ENV STORMGLASS_CACHE=/cache
WORKDIR /project
ENTRYPOINT ["stormglass"]
CMD ["--help"]
