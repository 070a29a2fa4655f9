# The CPU image has no base image and no shell, and runs as a non-root user. In the repository root, run:
#   make image && docker build -t cohort -f cli/package/container/Dockerfile .
# `make image` also builds the same image from this file without Docker. It supports only the instructions that are used here.
FROM scratch
# `make image` writes this archive from rootfs.go: CA roots, users and directories. The binary contains the time zones.
ADD bin/rootfs.tar /
COPY bin/cohort-linux /usr/bin/cohort
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
USER 65532:65532
WORKDIR /home/nonroot
ENTRYPOINT ["/usr/bin/cohort"]
