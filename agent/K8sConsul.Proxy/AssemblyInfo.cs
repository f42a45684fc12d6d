using System.Runtime.CompilerServices;

// One property test follows a pod from its registration to the proxy's choice of an instance.
[assembly: InternalsVisibleTo("K8sConsul.Operator.Tests")]

// The tests of size surround an agent with the watchers of hundreds of sidecars.
[assembly: InternalsVisibleTo("K8sConsul.EndToEnd.Tests")]
