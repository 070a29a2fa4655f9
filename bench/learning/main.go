// Learning measures how much simulated students learn when they follow a next-question policy.
package main

func main() {}
