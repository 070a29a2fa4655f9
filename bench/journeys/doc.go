// Package journeys runs the installed binary through the main user journeys, in an environment that is unlike a
// developer's. It has only tests, which need the build tag journeys.
package journeys
