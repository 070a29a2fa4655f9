// Package mlflow holds cohort's server for MLflow's clients against MLflow's own, with real processes of both. Its
// interop test requires the same end state after the same scripts, and its benchmark measures them side by side.
package mlflow
