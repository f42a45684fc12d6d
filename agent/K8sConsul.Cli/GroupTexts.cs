namespace K8sConsul.Cli;

/// <summary>The helps of the names that only gather sub-commands.</summary>
internal static class GroupTexts
{
    public const string Kv = """
        Usage: consul kv <subcommand> [options] [args]

          Reads and writes the key-value store. A short tour:

          Write "5" to the key "redis/config/connections":

              $ consul kv put redis/config/connections 5

          Read it:

              $ consul kv get redis/config/connections

          Read it with its metadata:

              $ consul kv get -detailed redis/config/connections

          Delete it:

              $ consul kv delete redis/config/connections

          For the options of a subcommand, add -h to it.
        """;

    public const string KvRetention = """
        Usage: consul kv retention <subcommand> [options] [args]

          Manages the rules that say which keys have a history, and how much of it is
          kept. Without a rule, a key has none.

              $ consul kv retention set app/
              $ consul kv retention list
              $ consul kv history app/port
        """;

    public const string Cluster = """
        Usage: consul cluster <subcommand> [options] [args]

          Sets up a cluster on machines, with gossip encryption, verified TLS and
          ACLs that deny by default. The commands write ordinary configuration.

          Create the cluster on its first server:

              $ sudo consul cluster init

          For each further machine, create a token, and run what it prints there:

              $ consul cluster token create
        """;

    public const string ClusterToken = """
        Usage: consul cluster token <subcommand> [options] [args]

          Manages join tokens. "consul cluster join" exchanges one for the secrets
          that a machine needs as a client or a server.

              $ consul cluster token create
              $ consul cluster token list
        """;

    public const string Config = """
        Usage: consul config <subcommand> [options] [args]

          Manages config entries: the central settings for protocols, routing,
          intentions, gateways and exported services.

              $ consul config write web-defaults.hcl
              $ consul config list -kind service-defaults
              $ consul config read -kind service-defaults -name web
        """;

    public const string Intention = """
        Usage: consul intention <subcommand> [options] [args]

          Manages intentions: the rules for which services of the mesh may call each
          other.

          Let only "web" call "db", then see why "billing" cannot:

              $ consul intention create -deny '*' db
              $ consul intention create web db
              $ consul intention check -explain billing db
        """;

    public const string Connect = """
        Usage: consul connect <subcommand> [options] [args]

          Runs the proxies of the service mesh and manages its certificate authority.

          Start the sidecar proxy of the registered service "web":

              $ consul connect proxy -sidecar-for web

          "consul intention" controls which services may call each other, and
          "consul config" controls routing.
        """;

    public const string Catalog = """
        Usage: consul catalog <subcommand> [options] [args]

          Reads the catalog, which is the servers' list of all nodes and services.
          "consul health" shows their health.

          The known datacenters:

              $ consul catalog datacenters

          The nodes of a datacenter:

              $ consul catalog nodes

          The services of a datacenter:

              $ consul catalog services

          For the options of a subcommand, add -h to it.
        """;

    public const string Peering = """
        Usage: consul peering <subcommand> [options] [args]

          Manages peerings. Peered clusters stay independent, and each can discover
          the services that the other exports to it.

          In one cluster, generate a token:

              $ consul peering generate-token -name west

          In the other one, use it:

              $ consul peering establish -name east -peering-token eyJDQSI6...

          For the options of a subcommand, add -h to it.
        """;

    public const string Services = """
        Usage: consul services <subcommand> [options] [args]

          Registers and deregisters services with an agent, and exports them to peers.
          "consul catalog services" lists the services of all agents.

          For the options of a subcommand, add -h to it.
        """;

    public const string Operator = """
        Usage: consul operator <subcommand> [options]

          Inspects and repairs the servers, for example their Raft peer set. A mistake
          with these commands can cause an outage or data loss.

          With ACLs enabled, the token needs operator:read or operator:write. Any
          agent forwards these requests to the leader.

          For the options of a subcommand, add -h to it.
        """;

    public const string OperatorAutopilot = """
        Usage: consul operator autopilot <subcommand> [options]

          Inspects and configures Autopilot, which promotes new servers to voters and
          removes dead servers.
        """;

    public const string OperatorRaft = """
        Usage: consul operator raft <subcommand> [options]

        Lists and changes the Raft peer set.
        """;

    public const string OperatorUsage = """
        Usage: consul operator usage <subcommand> [options]

          Counts the nodes, services and instances in the cluster.
        """;

    public const string Query = """
        Usage: consul query <subcommand> [options]

          Inspects prepared queries. To create or change one, use the HTTP API at
          /v1/query.

        """;

    public const string Session = """
        Usage: consul session <subcommand> [options]

          Inspects the sessions that hold locks. "consul lock" and the HTTP API at
          /v1/session create them.

        """;

    public const string Snapshot = """
        Usage: consul snapshot <subcommand> [options] [args]

          Saves, restores and inspects point-in-time snapshots of the servers' data:
          key-value entries, catalog, prepared queries, sessions and ACLs.

          With ACLs enabled, this needs a management token.

          Save a snapshot:

              $ consul snapshot save backup.snap

          Restore it:

              $ consul snapshot restore backup.snap

          Inspect it:

              $ consul snapshot inspect backup.snap

          For the options of a subcommand, add -h to it.
        """;

    public const string Troubleshoot = """
        Usage: consul troubleshoot <subcommand> [options]

          Diagnoses network problems between this machine and an agent, or between two
          services of the mesh.
        """;

    public const string Tls = """
        Usage: consul tls <subcommand> <subcommand> [options]

          Creates a certificate authority (CA), and TLS certificates for agents and
          their clients.

          A certificate authority, once for a cluster:

              $ consul tls ca create

          A certificate for each server:

              $ consul tls cert create -server

          For the options of a subcommand, add -h to it.
        """;

    public const string TlsCa = """
        Usage: consul tls ca <subcommand> [options] filename-prefix

          Creates a certificate authority.

          For the options of a subcommand, add -h to it.
        """;

    public const string TlsCert = """
        Usage: consul tls cert <subcommand> [options] [filename-prefix]

          Issues certificates from the cluster's certificate authority.

          For the options of a subcommand, add -h to it.
        """;
}
