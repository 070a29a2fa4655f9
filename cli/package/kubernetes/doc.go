// Package kubernetes tests the Helm chart on a real single-node Kubernetes. The tests have the build tag kubernetes and
// run on the cluster's node; "make kubernetes" starts the cluster and runs them.
package kubernetes
