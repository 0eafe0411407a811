// Runs cert-manager's controllers for Certificates and CA issuers.
// cert-manager's Go module has the controllers, but not the main package of its own program.
package main

import (
	"context"
	"flag"
	"log"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	var options controller.ContextOptions
	// cert-manager's defaults.
	options.CertificateRequestMinimumBackoffDuration = time.Hour
	options.CertificateRequestMaximumBackoffDuration = 32 * time.Hour
	// Imported packages define flags of the same names in the global set.
	flag.CommandLine = flag.NewFlagSet("controller", flag.ExitOnError)
	flag.StringVar(&options.Kubeconfig, "kubeconfig", "", "path of a kubeconfig")
	flag.StringVar(&options.ClusterResourceNamespace, "cluster-resource-namespace", "",
		"namespace for the Secrets of cluster-scoped resources")
	elect := flag.Bool("leader-elect", false, "must be false")
	flag.Parse()
	if *elect || options.Kubeconfig == "" {
		log.Fatal("--kubeconfig is required, and --leader-elect must be false")
	}

	ctx := context.Background()
	factory := must(controller.NewContextFactory(ctx, options))
	stopped := make(chan error)
	for _, construct := range controller.Known() {
		instance := must(construct(factory))
		go func() { stopped <- instance.Run(1, ctx) }()
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	log.Fatal("a controller stopped: ", <-stopped)
}
