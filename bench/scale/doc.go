// Package scale measures how the time of training depends on the number of workers and the network speed. It predicts
// the speedup from adding workers, and checks the prediction against workers that are slowed down. On such workers, it
// also measures the speedup of a scheduled pipeline's whole run, from the trigger until the new version is deployed.
package scale
