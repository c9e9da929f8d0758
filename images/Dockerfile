# Operator, storage, gateway and change stream in one image. Build from the top of the repository:
#   docker build -f images/Dockerfile -t redoubt:VERSION .
# Bases: mcr.microsoft.com/dotnet/sdk (build only), mcr.microsoft.com/dotnet/aspnet (its runtime is copied for the operator and the stream), debian:bookworm-slim (what runs).
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS sdk

# Native programs need the C library that they were linked against, so they are built on the base that runs them.
# For another processor images/build.sh has the SDK and this stage run on the builder's own.
FROM debian:bookworm-slim AS build
ARG BUILDARCH
ARG TARGETARCH
RUN case $BUILDARCH-$TARGETARCH in \
      amd64-arm64) cross="clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross" ;; \
      arm64-amd64) cross="clang gcc-x86-64-linux-gnu libc6-dev-amd64-cross" ;; \
    esac \
 && apt-get update && apt-get install -y --no-install-recommends gcc libc6-dev $cross libssl3 ca-certificates
COPY --from=sdk /usr/share/dotnet /usr/share/dotnet
ENV PATH=/usr/share/dotnet:$PATH DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
WORKDIR /src
COPY . .
RUN WORK=/build images/publish.sh /redoubt operator services/Redoubt.Storage services/Redoubt.Gateway \
 && WORK=/build images/publish.sh /redoubt/stream services/Redoubt.Stream

FROM mcr.microsoft.com/dotnet/aspnet:10.0 AS runtime

FROM debian:bookworm-slim
# libssl3: the operator speaks TLS with the API server. libstdc++6: RocksDB and the .NET runtime.
RUN apt-get update && apt-get install -y --no-install-recommends libssl3 libstdc++6 ca-certificates \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --user-group --home-dir /var/lib/redoubt --shell /usr/sbin/nologin redoubt
COPY --from=runtime /usr/share/dotnet /usr/share/dotnet
COPY --from=build /redoubt /redoubt
ENV DOTNET_TieredPGO=0 DOTNET_EnableDiagnostics=0 DOTNET_gcServer=0 DOTNET_TC_CallCountingDelayMs=7D0 DOTNET_GCgen0MaxBudget=1000000 MALLOC_ARENA_MAX=2
USER 10001:10001
# The operator names the command of each pod; alone, the image is a storage process.
ENTRYPOINT ["/redoubt/Redoubt.Storage"]
