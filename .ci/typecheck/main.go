// Command typecheck type-checks packages and their dependencies for another platform, as with CGO_ENABLED=0. It reads
// only source files. go build and go vet would first compile every dependency for that platform, which takes minutes.
//
//	go run ./.ci/typecheck -goos darwin -goarch arm64 ./...
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime"
)

func main() {
	var target platform
	flag.StringVar(&target.goos, "goos", runtime.GOOS, "the target operating system")
	flag.StringVar(&target.goarch, "goarch", runtime.GOARCH, "the target architecture")
	flag.Parse()
	packages, err := listPackages(context.Background(), target, flag.Args())
	if err == nil {
		err = checkPackages(target, packages)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "error: type-check for %s/%s:\n%v\n", target.goos, target.goarch, err)
		os.Exit(1)
	}
}
