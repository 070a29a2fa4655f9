# The image contains only the cohort binary, has no shell, and runs as a non-root user. In the repository root, run:
#   make build && docker build -t cohort -f cli/package/container/Dockerfile .
FROM gcr.io/distroless/static-debian13:nonroot
COPY bin/cohort /usr/bin/cohort
USER 65532:65532
ENTRYPOINT ["/usr/bin/cohort"]
