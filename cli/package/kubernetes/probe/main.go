// Command probe is the program of the test cluster's helper image.
//
// Without arguments, it waits for SIGTERM, as the sandbox container of a pod must. Otherwise each argument is a request of
// the form "METHOD URL". Probe sends the requests without credentials and prints one status code per line.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	if err := runProbe(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runProbe(out io.Writer, requests []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if len(requests) == 0 {
		<-ctx.Done()
	}
	for _, request := range requests {
		method, url, _ := strings.Cut(request, " ")
		status, err := requestStatus(ctx, method, url)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(out, status); err != nil {
			return err
		}
	}
	return nil
}

func requestStatus(ctx context.Context, method, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return 0, err
	}
	// A caller without credentials does not have the cluster's CA either.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := (&http.Client{Transport: transport, Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}
