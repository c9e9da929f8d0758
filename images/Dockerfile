# Operator, storage, gateway and change stream in one image. Build from the top of the repository:
#   docker build -f images/Dockerfile -t redoubt:VERSION .

# The stages sdk and build are the same in both Dockerfiles, so the builder's cache compiles once for all images.
# For another processor, images/build.sh has them run on the builder's own.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS sdk

# Native programs and the shim need the C library that they were linked against, so they are built on the base that runs them.
FROM docker.io/library/debian:bookworm-slim AS build
COPY --from=sdk /usr/share/dotnet /usr/share/dotnet
ARG TARGETARCH
RUN case $(dpkg --print-architecture)-$TARGETARCH in \
      amd64-arm64) cross="clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross" ;; \
      arm64-amd64) cross="clang gcc-x86-64-linux-gnu libc6-dev-amd64-cross" ;; \
    esac \
 && apt-get update && apt-get install -y --no-install-recommends gcc libc6-dev $cross libssl3 ca-certificates
ENV PATH=/usr/share/dotnet:$PATH DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 \
    DOTNET_TieredPGO=0 NUGET_XMLDOC_MODE=skip WORK=/build
WORKDIR /src
COPY .editorconfig Directory.Build.props Directory.Packages.props global.json ./
COPY images/publish.sh images/pgshim.sh images/
COPY crds crds
COPY operator operator
COPY services services
RUN images/pgshim.sh /compute/pgshim.so \
 && images/publish.sh /redoubt services/Redoubt.Gateway services/Redoubt.Storage operator \
 && images/publish.sh /redoubt/stream services/Redoubt.Stream \
 && images/publish.sh /compute services/Redoubt.Compute \
 && dotnet build-server shutdown
COPY LICENSE packaging/THIRD-PARTY-NOTICES.txt /doc/
COPY images/agent.sh images/history.sh images/glibc.sh /compute/
# A clone that was made under a strict umask has files that the images' user could not read.
RUN cp /usr/share/dotnet/ThirdPartyNotices.txt /doc/THIRD-PARTY-NOTICES-DOTNET.txt \
 && cp /redoubt/stream/librdkafka-LICENSES.txt /doc/THIRD-PARTY-NOTICES-LIBRDKAFKA.txt \
 && chmod 644 /doc/* && chmod 755 /compute/*.sh

# The operator and the stream run on this .NET runtime.
FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS runtime

FROM docker.io/library/debian:bookworm-slim
# libssl3: the operator speaks TLS with the API server. libstdc++6: RocksDB and the .NET runtime.
RUN apt-get update && apt-get install -y --no-install-recommends libssl3 libstdc++6 ca-certificates tzdata \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --user-group --home-dir /var/lib/redoubt --shell /usr/sbin/nologin redoubt
COPY --from=runtime /usr/share/dotnet /usr/share/dotnet
COPY --from=build /redoubt /redoubt
COPY --from=build /doc /usr/share/doc/redoubt
RUN ldd /redoubt/Redoubt.Storage >/dev/null || { echo "The base image is for another processor; pull it again." >&2; exit 1; }
ENV DOTNET_TieredPGO=0 DOTNET_EnableDiagnostics=0 DOTNET_gcServer=0 DOTNET_TC_CallCountingDelayMs=7D0 DOTNET_GCgen0MaxBudget=1000000 MALLOC_ARENA_MAX=2
LABEL org.opencontainers.image.title="redoubt" \
      org.opencontainers.image.description="Redoubt's operator, storage, gateway and change streams" \
      org.opencontainers.image.licenses="Apache-2.0"
USER 10001:10001
# The operator names the command of each pod; alone, the image is a storage process.
ENTRYPOINT ["/redoubt/Redoubt.Storage"]
