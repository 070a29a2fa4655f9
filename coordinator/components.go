package coordinator

import (
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/serving/monitor"
)

// The methods in this file exist for the tests in package systemtest, which need states that the HTTP API can neither
// cause nor show. Production code receives these components from the node, and does not call the methods.

// Consensus returns the node's Raft member. A command that is proposed through it bypasses the API's authorization and
// validation.
func (n *Node) Consensus() *consensus.Node { return n.consensus }

// Admission returns the controller that admits or sheds the node's requests.
func (n *Node) Admission() *admission.Controller { return n.admission }

// Monitor returns the service that computes the live statistics of deployed models.
func (n *Node) Monitor() *monitor.Service { return n.monitor }
