package node

import (
	"fmt"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/jobfile"
)

// CORSSection allows web pages on other origins to request predictions, and to read and record students' answers.
type CORSSection struct {
	// Origins lists the allowed origins as browsers send them, such as `https://app.example.org`.
	Origins []string `yaml:"origins"`
}

func (c CORSSection) check(note jobfile.Noter) {
	for k, origin := range c.Origins {
		if err := routes.CheckOrigin(origin); err != nil {
			note(fmt.Sprintf("cors.origins[%d]", k), "%v", err)
		}
	}
}
