// Package accuracy checks the default settings for regressions in test AUC and log loss on real
// student logs. It contains only tests, which require the build tag accuracy and the environment
// variable COHORT_TEST_DATA.
package accuracy
