// Command check validates Kubernetes objects from standard input against the Kubernetes API types.
// It rejects unknown kinds and fields.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/kubernetes/scheme"
)

func main() {
	decoder := serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict).UniversalDeserializer()
	documents, count := yaml.NewYAMLReader(bufio.NewReader(os.Stdin)), 0
	for {
		text, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			_, _, err = decoder.Decode(text, nil, nil)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "%v in\n%s\n", err, text)
			os.Exit(1)
		}
		count++
	}
	fmt.Println(count, "objects")
}
