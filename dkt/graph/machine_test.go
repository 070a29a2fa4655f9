package graph

import (
	"fmt"
	"testing"

	"gorgonia.org/gorgonia"
)

// buildDistinct detects both kinds of hash collision and retries, whether the collision occurs with the first salt or
// the second.
func TestBuildDistinct_RetriesOnHashCollision(t *testing.T) {
	t.Parallel()
	for kind, names := range map[string][2]string{
		"two nodes have one hash": {"d838e3f6", "20a1b520"}, // these names collide with salt 0
		"a node is not added":     {"a", "a"},
	} {
		for unlucky := range 2 {
			t.Run(fmt.Sprint(kind, " at salt ", unlucky), func(t *testing.T) {
				t.Parallel()
				m, err := buildDistinct(func(salt int) (*model, error) {
					m := &model{g: gorgonia.NewGraph(), salt: salt}
					use := [2]string{"a", "b"}
					if salt == unlucky {
						use, m.salt = names, 0
					}
					for _, name := range use {
						leaf, _ := m.leaf(name, 1, 1)
						m.before = append(m.before, leaf)
					}
					if collide := m.before[0].Hashcode() == m.before[1].Hashcode(); collide != (salt == unlucky) {
						t.Errorf("with salt %d the hashes collide: %t", salt, collide)
					}
					return m, nil
				})
				if err != nil {
					t.Fatal(err)
				}
				if m.before[0].Hashcode() == m.before[1].Hashcode() {
					t.Errorf("a graph was taken in which %s is %s", m.before[0].Name(), m.before[1].Name())
				}
			})
		}
	}
}

func TestBuildDistinct_FailsIfHashesAlwaysCollide(t *testing.T) {
	t.Parallel()
	if _, err := buildDistinct(func(int) (*model, error) {
		m := &model{g: gorgonia.NewGraph()}
		m.leaf("d838e3f6", 1, 1)
		m.leaf("20a1b520", 1, 1)
		return m, nil
	}); err == nil {
		t.Error("it was taken")
	}
}
