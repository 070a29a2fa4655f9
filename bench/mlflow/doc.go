// Package mlflow compares cohort's MLflow-compatible server with the MLflow server, running both as
// real processes. Its interoperability test requires that the same scripts leave both servers in
// the same state. Its benchmark measures the servers side by side.
package mlflow
