// Package accuracy guards the test AUC and log loss of the default settings on real student logs. It has only tests, which
// need the build tag accuracy and the variable COHORT_TEST_DATA.
package accuracy
