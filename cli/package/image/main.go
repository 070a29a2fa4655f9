// Command image writes the container image, or the root file system that its Dockerfile adds.
//
//	go run ./cli/package/image -binary bin/cohort-linux -tag cohort:latest -o bin/cohort-image.tar
//	go run ./cli/package/image -rootfs -o bin/rootfs.tar
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"cohort/cli/package/container"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run() error {
	binary := flag.String("binary", "bin/cohort-linux", "the static cohort binary for Linux")
	tag := flag.String("tag", "cohort:latest", "the image's NAME:TAG")
	version := flag.String("version", "", "cohort's version, which becomes a second tag")
	rootFS := flag.Bool("rootfs", false, "write only the root file system, without the binary")
	output := flag.String("o", "", "the archive to write (required)")
	flag.Parse()
	if *output == "" || flag.NArg() > 0 {
		return errors.New("usage: image [-binary FILE] [-tag NAME:TAG] [-version VERSION] [-rootfs] -o FILE")
	}
	tags := []string{*tag}
	if *version != "" {
		tags = container.WithVersion(*tag, *version)
	}
	data, err := build(*rootFS, *binary, tags)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(*output), 0o755); err != nil {
		return err
	}
	return os.WriteFile(*output, data, 0o644)
}

func build(rootFS bool, binaryPath string, tags []string) ([]byte, error) {
	if rootFS {
		return container.RootFS()
	}
	binary, err := os.ReadFile(binaryPath)
	if err != nil {
		return nil, err
	}
	return container.Image(binary, tags...)
}
