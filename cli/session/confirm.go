package session

import (
	"bufio"
	"context"
	"strings"
)

// Confirm asks a yes/no question on the terminal. Any reply other than "y" or "yes" counts as no.
func (p *Session) Confirm(ctx context.Context, question string) bool {
	p.Err.Printf("%s [y/N] ", question)
	answer := make(chan string, 1)
	go func() { // runs until the process exits if the user never replies
		line, _ := bufio.NewReader(p.In).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return false
	case line := <-answer:
		return line == "y" || line == "yes"
	}
}
