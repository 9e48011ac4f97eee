package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
)

func kubernetesTopic() *cobra.Command {
	return topic("kubernetes", "Hunt in the pods of a cluster: hunt --on kubernetes", `hunt --on kubernetes pushes this program to a registry, and starts a Job with one shard in each pod.
It uses kubectl, with its present context and namespace. Finds and their runs come to the local store.

  torture hunt raft --seeds 1000000 --on kubernetes --registry registry.example.org/team/torture
  torture merge --on kubernetes  # collect a hunt after its terminal was closed

`+help.Table(
		help.Row{"--registry REPOSITORY", "gets the pods' image, with your docker login; http:// before it means no TLS"},
		help.Row{"--pods N", fmt.Sprintf("number of pods; the default is %d", spec.PodsDefault)},
		help.Row{"--workers N", "runs at once in each pod; the default is 1"},
		help.Row{"--print-job", "push the image, create any Secret, and print the Job for kubectl apply"},
		help.Row{"--engine-image REF", "in containers: image of the Docker Engine in each pod"},
		help.Row{"--pod-image REF", "in containers: image with all that --client needs, such as python:3"},
	)+`

A simulated hunt needs no privileges. In a hunt in containers, each pod has a privileged container.
The variables, commands and small files of your system reach the pods in a Kubernetes Secret.

A pod that has ended its shard waits until it is collected. An interrupt of hunt, or a find without
--keep-going, ends the hunt and removes its Job.`+seeAlso("hunt", "merge"), "k8s")
}
