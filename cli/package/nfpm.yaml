# Package metadata that `make packages` uses for the files in bin/package. ./build sets the variables.
name: cohort
arch: ${ARCH}
version: ${VERSION}
version_schema: none
section: science
maintainer: The developers of cohort <cohort@localhost>
description: |-
  Trains and serves knowledge-tracing models on a cluster.
  A single binary provides the coordinator, the worker and the CLI.
contents:
  - {src: bin/package/usr, dst: /usr, type: tree}
  # dpkg prompts if both the user and the package have changed a conffile, so postinstall copies the templates instead.
  - {dst: /etc/cohort, type: dir, packager: deb}
  # rpm never prompts, and would move the user's files away if a newer package did not list them.
  - {src: bin/package/usr/share/cohort/config/*, dst: /etc/cohort/, type: config|noreplace, packager: rpm}
scripts:
  postinstall: cli/package/postinstall
  preremove: cli/package/preremove
  postremove: cli/package/postremove
overrides:
  deb:
    depends: [passwd]
    recommends: [ca-certificates]
  rpm:
    depends: [shadow-utils]
    recommends: [ca-certificates]
# The default level of 9 takes five times as long, for packages that are at most 4 % smaller.
deb:
  compression: gzip:5
rpm:
  compression: gzip:5
  buildhost: localhost
