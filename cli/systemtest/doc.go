// Package systemtest tests the commands through cli.Main, against fake coordinators and against whole clusters in the test's
// process. It contains only tests. The build tag interop adds the tests with other programs, such as nginx and MLflow's client.
package systemtest
