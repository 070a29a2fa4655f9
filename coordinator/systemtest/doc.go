// Package systemtest tests whole clusters of coordinators and workers in one process. It contains only tests.
//
// Many tests run on an in-memory network and a simulated clock; simulation_test.go starts such a cluster. The build tag
// quarter adds months of scheduled retraining, and the build tag soak adds random sequences of user operations with new
// seeds. Package bench/chaos tests real processes instead.
package systemtest
