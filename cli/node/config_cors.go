package node

import (
	"fmt"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/jobfile"
)

// CORSSection is the cors section of a coordinator's configuration file. It allows web pages on other origins to request
// predictions and to read and record students' answers.
type CORSSection struct {
	Origins []string `yaml:"origins"` // allowed origins as browsers send them, such as https://app.example.org
}

func (c CORSSection) check(note jobfile.Noter) {
	for k, origin := range c.Origins {
		if err := routes.CheckOrigin(origin); err != nil {
			note(fmt.Sprintf("cors.origins[%d]", k), "%v", err)
		}
	}
}
