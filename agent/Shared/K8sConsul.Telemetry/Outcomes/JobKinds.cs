using System.Collections.Frozen;

namespace K8sConsul.Outcomes;

/// <summary>All kinds of jobs.</summary>
public static class JobKinds
{
    public static readonly JobKind TlsFiles = new(
        "tls-files",
        "certificates",
        "The TLS files cannot be used, so an agent that starts with them fails.",
        "Correct the files that the error names. The agent keeps its loaded certificates until then.")
    { IsLasting = true };

    public static readonly JobKind CertificateExpiry = new(
        "certificate-expiry",
        "certificates",
        "An agent's TLS certificate has expired, or expires soon.",
        "Replace the certificate that the error names.")
    { IsLasting = true };

    public static readonly JobKind AgentCertificate = new(
        "agent-certificate",
        "certificates",
        "An agent cannot get or renew its TLS certificate.",
        "Check the agent token, and that the servers have auto_encrypt.allow_tls and a working CA.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind CaUpkeep = new(
        "ca-upkeep",
        "certificates",
        "The mesh CA cannot be created, renewed or rotated.",
        "Check the CA's provider, and its settings in \"consul connect ca get-config\".")
    { IsLasting = true, NeedsLeader = true, PatienceSeconds = 60 };

    public static readonly JobKind CaSigning = new(
        "ca-signing",
        "certificates",
        "The CA does not sign certificates.",
        "Check the CA's provider, and its settings in \"consul connect ca get-config\".")
    { NeedsLeader = true, PatienceSeconds = 10, PastSummary = "The CA did not sign certificates." };

    public static readonly JobKind Leaf = new(
        "leaf-certificate",
        "certificates",
        "An agent cannot get certificates for its services.",
        "Check the CA, and the tokens of the services. A service stops working when its certificate expires.")
    { NeedsLeader = true, PatienceSeconds = 10, PastSummary = "An agent could not get certificates for its services." };

    public static readonly JobKind DataDirectory = new(
        "data-directory",
        "disk",
        "An agent cannot create files in its data directory, so registrations fail.",
        "Free space on that disk if it is full, and check its permissions and the kernel's log.")
    { IsLasting = true, PatienceSeconds = 10 };

    public static readonly JobKind Disk = new(
        "disk",
        "disk",
        "An agent cannot write to its data directory.",
        "Free space on that disk if it is full, and check its permissions and the kernel's log.")
    { PastSummary = "An agent could not write to its data directory." };

    public static readonly JobKind Snapshot = new(
        "raft-snapshot",
        "disk",
        "A server cannot save a snapshot, so its log keeps growing.",
        "Free space on that disk, and check its permissions and the kernel's log.")
    { PastSummary = "A server could not save a snapshot." };

    public static readonly JobKind RaftLog = new(
        "raft-log",
        "disk",
        "A server saves its log too slowly. Writes wait for it whenever the quorum needs that server.",
        "Check that server's disk, and what else uses it.")
    { PatienceSeconds = 2, PastSummary = "A server saved its log too slowly." };

    public static readonly JobKind HeapFull = new(
        "heap-full",
        "memory",
        "An agent has too little memory for its data and its callers.",
        "Raise that agent's memory limit, or reduce the number of its callers' connections.")
    { IsLasting = true };

    public static readonly JobKind SavedRegistrations = new(
        "saved-registrations",
        "memory",
        "An agent has started without some of its saved services, because they do not fit into its memory.",
        "Raise that agent's memory limit, and restart it. Its log names what it has left out.")
    { IsLasting = true, HasNoGrace = true };

    public static readonly JobKind MemoryPressure = new(
        "memory-pressure",
        "memory",
        "An agent is short of memory, so it drops caches, and ends requests or idle connections.",
        "Raise that agent's memory limit, or let its callers read less at once.")
    { IsMinor = true, PastSummary = "An agent was short of memory, so it dropped a cache, or ended requests or idle connections." };

    public static readonly JobKind Commit = new(
        "commit",
        "quorum",
        "Writes are not committed, or too slowly.",
        "Check the disks of the servers, and the network between them.")
    { NeedsLeader = true, PatienceSeconds = 2, PastSummary = "Writes were not committed, or too slowly." };

    public static readonly JobKind Read = new(
        "read",
        "quorum",
        "Reads wait too long for the leader.",
        "Check the disks and the load of the servers, and the network between them.")
    { NeedsLeader = true, PatienceSeconds = 2, PastSummary = "Reads waited too long for the leader." };

    public static readonly JobKind LeaderDuty = new(
        "leader-duty",
        "quorum",
        "A background task of the leader fails.",
        "Read the leader's log. \"consul operator raft transfer-leader\" starts the task on another server.")
    { NeedsLeader = true, PastSummary = "A background task of the leader failed." };

    public static readonly JobKind Accept = new(
        "accept",
        "agents",
        "A port cannot accept connections.",
        "Raise the limit that the error names, or find the client that holds the connections.")
    { PastSummary = "A port could not accept connections." };

    public static readonly JobKind ApiPort = new(
        "api-port",
        "agents",
        "An agent cannot connect to its own HTTP port.",
        "Check the firewall of that machine, and the agent's limit on open files.")
    { IsLasting = true };

    public static readonly JobKind Rejoin = new(
        "rejoin",
        "agents",
        "The servers refuse an agent at the address of a former member.",
        "Compare that agent's gossip key and datacenter with those of the servers. If it belongs elsewhere, correct its retry_join.")
    { IsLasting = true };

    public static readonly JobKind DuplicateAgent = new(
        "duplicate-agent",
        "agents",
        "Two running agents have the same name or node ID, so one of them is refused, and its services are not in the catalog.",
        "Stop the one whose address \"consul members\" on the leader does not list as alive. Empty its data directory, and remove any "
        + "node_id from its configuration. If it has the other's name, rename it, and with ACLs give it its own agent token. "
        + "Then start it again.")
    { IsLasting = true };

    public static readonly JobKind OwnCluster = new(
        "own-cluster",
        "agents",
        "An agent uses another cluster provisionally. It reads that cluster's data, and its writes stay there.",
        "Start the agent's own servers. If they are gone for good, stop the agent, delete the file cluster-id in its data directory, "
        + "and start it.")
    { IsLasting = true };

    public static readonly JobKind GrpcPort = new(
        "grpc-port",
        "agents",
        "A gRPC port is closed, or would be after a restart. Nomad's mesh jobs need it.",
        "Correct what the error names, and restart the agent. If you do not need the port, set it to -1.")
    { IsLasting = true };

    public static readonly JobKind Configuration = new(
        "configuration",
        "agents",
        "The configuration cannot be loaded, so the next restart would fail.",
        "Correct it, check it with \"consul validate\", and run \"consul reload\".")
    { IsLasting = true };

    public static readonly JobKind PendingSecuritySettings = new(
        "pending-security-settings",
        "agents",
        "A reload has not applied changed security settings, so the agent enforces the former ones.",
        "Restart the agent, or undo the change and run \"consul reload\".")
    { IsLasting = true, HasNoGrace = true };

    public static readonly JobKind PendingSettings = new(
        "pending-settings",
        "agents",
        "A reload has not applied changed settings.",
        "Restart the agent, or undo the change and run \"consul reload\".")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind Reload = new(
        "reload",
        "agents",
        "The last reload has failed, so the agent runs with some or all of its former configuration.",
        "Run \"consul reload\" at that agent, and correct what it reports.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind BootstrapEntry = new(
        "bootstrap-entry",
        "agents",
        "The leader cannot create an entry of config_entries.bootstrap.",
        "Correct the entry in the configuration of all servers and run \"consul reload\", or write the entries that it needs.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind Rpc = new(
        "rpc",
        "agents",
        "An agent's requests do not reach the servers, or get no response.",
        "Check that it can connect to port 8300 of each server, and that their TLS settings agree. If so, check their load.")
    { NeedsLeader = true, PatienceSeconds = 10, PastSummary = "An agent's requests did not reach the servers, or got no response." };

    public static readonly JobKind RateLimit = new(
        "rate-limit",
        "agents",
        "Requests are refused because of a limit on rate, connections or memory.",
        "Raise the limit that the error names, or find the client that exceeds it.")
    { PastSummary = "Requests were refused because of a limit on rate, connections or memory." };

    public static readonly JobKind Sync = new(
        "sync",
        "agents",
        "An agent cannot update the catalog, so its services and checks are out of date there.",
        "Correct what the error names. If it is a permission, check the agent token and the tokens of the services.")
    { IsLasting = true, NeedsLeader = true, PatienceSeconds = 60 };

    public static readonly JobKind Views = new(
        "views",
        "agents",
        "An agent does not receive changes, so it serves old data.",
        "Check that it can connect to port 8300 of each server.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind Report = new(
        "report",
        "agents",
        "An agent cannot report to the leader.",
        "Check that its agent token has node:write for its node, and that it can reach the servers.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind Http = new(
        "http",
        "agents",
        "Requests to the HTTP API fail with an internal error.",
        "Correct what the error names. The agent's log has each request that failed.")
    { PastSummary = "Requests to the HTTP API failed with an internal error." };

    public static readonly JobKind AgentTask = new(
        "agent-task",
        "agents",
        "A background task has failed. It is restarted, and this finding ends when it has run for a minute.",
        "Read the log of that agent or proxy, and report the error. Restart the process if the task keeps failing.")
    { IsLasting = true };

    public static readonly JobKind Watch = new(
        "watch",
        "agents",
        "A configured watch cannot read its data.",
        "Check the watch's parameters and its token.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind WatchProgram = new(
        "watch-program",
        "agents",
        "The program of a watch cannot be started, so it has missed a change.",
        "Check the program's path and permissions. Then run \"consul reload\", which runs it again.")
    { IsLasting = true };

    public static readonly JobKind WatchHandler = new(
        "watch-handler",
        "agents",
        "The handler of a watch fails.",
        "Check the handler's command or URL.")
    { IsMinor = true, PatienceSeconds = 60, PastSummary = "The handler of a watch failed." };

    public static readonly JobKind Check = new(
        "check",
        "services",
        "An agent cannot run a health check, so its status says nothing about the service.",
        "Correct the check's definition, or what the error names.")
    { PastSummary = "An agent could not run a health check." };

    public static readonly JobKind ExternalChecks = new(
        "external-checks",
        "services",
        "Some external checks do not run, so they keep their last status.",
        "Raise external_checks.max_checks on all servers and restart them, or deregister checks.")
    { IsLasting = true };

    public static readonly JobKind Token = new(
        "token",
        "tokens",
        "A token of an agent is missing or refused, or permits none of its work.",
        "If the token exists, give it a policy. Otherwise create one, put it in acl.tokens in the agent's configuration, "
        + "and send the agent SIGHUP. If the agent persists tokens, use \"consul acl set-agent-token\" instead.")
    { IsLasting = true, NeedsLeader = true, PatienceSeconds = 30 };

    public static readonly JobKind DeletedManagementToken = new(
        "deleted-management-token",
        "tokens",
        "A management token was deleted, but a server still has it in acl.tokens.initial_management.",
        "Remove or change that setting on all servers, and restart them. On Kubernetes, name another token in acl.secretName first. "
        + "If the token has been stored again, then delete it once more.")
    { IsLasting = true, HasNoGrace = true };

    public static readonly JobKind SecondaryManagementToken = new(
        "secondary-management-token",
        "tokens",
        "A management token is no longer stored, but a server of this secondary datacenter still accepts it.",
        "To revoke it, remove or change acl.tokens.initial_management on the servers of this datacenter, and restart them.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind InvalidAclRule = new(
        "invalid-acl-rule",
        "tokens",
        "A stored policy has an invalid rule, so its tokens may have other rights than it states.",
        "Correct it with \"consul acl policy update\". Such rules come from a restored snapshot or an earlier release.")
    { IsLasting = true };

    public static readonly JobKind UnknownAclRule = new(
        "unknown-acl-rule",
        "tokens",
        "A stored policy has an unknown keyword, which grants nothing.",
        "Correct or remove it with \"consul acl policy update\".")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind Login = new(
        "login",
        "tokens",
        "An auth method cannot use its identity provider.",
        "Check the auth method's settings, and that the servers can reach its provider.")
    { PastSummary = "An auth method could not use its identity provider." };

    public static readonly JobKind Audit = new(
        "audit",
        "agents",
        "An agent cannot write its audit log, so requests are not recorded.",
        "Correct what the error names. The agent tries a file again by itself, but needs a restart for other settings.")
    { IsLasting = true, PatienceSeconds = 10 };

    public static readonly JobKind AuditLoss = new(
        "audit-loss",
        "agents",
        "An agent keeps losing events of its audit log.",
        "Check the sink's disk or reader, or exclude frequent requests. The log has a GapEvent with the number of lost events.")
    { PastSummary = "An agent lost events of its audit log." };

    public static readonly JobKind Datacenter = new(
        "datacenter",
        "replication",
        "Requests to another datacenter fail.",
        "Run \"consul members -wan\", and check port 8300 of that datacenter's servers.")
    { PatienceSeconds = 10, PastSummary = "Requests to another datacenter failed." };

    public static readonly JobKind DatacenterDown = new(
        "datacenter-down",
        "replication",
        "A joined datacenter has no live server, so requests and failovers to it fail.",
        "Start its servers, or check port 8302. If it is gone for good, run \"consul force-leave -wan NAME.DATACENTER\" for each of them.")
    { IsLasting = true };

    public static readonly JobKind DnsPort = new(
        "dns-port",
        "dns",
        "An agent gets no response from its own DNS port.",
        "Check the firewall of that machine for UDP and TCP, and read the agent's log.")
    { IsLasting = true };

    public static readonly JobKind Dns = new(
        "dns",
        "dns",
        "DNS queries fail.",
        "Correct what the error names. Check the agent's connection to the servers, and its DNS token.")
    { NeedsLeader = true, PastSummary = "DNS queries failed." };

    public static readonly JobKind Recursor = new(
        "dns-recursor",
        "dns",
        "DNS queries for other domains fail.",
        "Check the servers in the agent's \"recursors\".")
    { PastSummary = "DNS queries for other domains failed." };

    public static readonly JobKind LoggedError = new(
        "logged-error",
        "agents",
        "An agent keeps logging errors.",
        "Correct what the error names. The agent's log has the details.")
    { NeedsLeader = true, PastSummary = "An agent logged errors." };

    public static readonly JobKind Telemetry = new(
        "telemetry",
        "agents",
        "An agent cannot send its metrics.",
        "Check the addresses in the agent's telemetry settings.")
    { IsMinor = true, PastSummary = "An agent could not send its metrics." };

    public static readonly JobKind Listener = new(
        "listener",
        "mesh",
        "A proxy cannot open a listener.",
        "Free the address, or give the listener another one.")
    { IsLasting = true };

    public static readonly JobKind ProxyConfig = new(
        "proxy-config",
        "mesh",
        "A proxy does not get or cannot apply its configuration, so it works with an old one or none.",
        "Correct what the error names. Check the proxy's token and its agent.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind ProxyCertificate = new(
        "proxy-certificate",
        "mesh",
        "A proxy cannot get or renew a certificate, or has one that is not valid.",
        "Check the proxy's token, the CA, and the certificate that the error names.")
    {
        IsLasting = true,
        NeedsLeader = true,
        GatewayAdvice = "Replace the certificate that the error names. If it is the gateway's own, check its token and the CA.",
    };

    public static readonly JobKind ProxyReady = new(
        "proxy-ready",
        "mesh",
        "A proxy is not ready.",
        "Correct what the error names. The proxy's log has the details.")
    { IsLasting = true, NeedsLeader = true };

    public static readonly JobKind JwtKeys = new(
        "jwt-keys",
        "mesh",
        "A proxy cannot get the keys of a JWT provider.",
        "Check the provider's JWKS address and its CA.")
    { IsLasting = true };

    public static readonly JobKind Delivery = new(
        "delivery",
        "mesh",
        "No call reaches an application, although none of its health checks fails.",
        "Read the log of its sidecar or terminating gateway, which has the address that fails. A sidecar connects to local_service_address "
        + "and local_service_port, by default to the registered port of its service, so check that the application listens there.")
    {
        OutageSeconds = 15,
        IsForgottenWhenIdle = true,
        PastSummary = "Calls did not reach an application, although none of its health checks failed.",
    };

    public static readonly JobKind Upstream = new(
        "upstream",
        "mesh",
        "A proxy cannot deliver calls to an upstream.",
        "Run \"consul troubleshoot upstream\" for that caller and destination.")
    { IsForgottenWhenIdle = true, PastSummary = "A proxy could not deliver calls to an upstream." };

    public static readonly JobKind Ejection = new(
        "ejection",
        "mesh",
        "A proxy leaves out instances of an upstream, because they fail or hang.",
        "Read the log of each instance that the error names. The proxy tries them again by itself.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind Inbound = new(
        "inbound",
        "mesh",
        "A proxy fails the calls that it receives.",
        "Correct what the error names. The proxy's log has the details.")
    { PastSummary = "A proxy failed calls that it received." };

    public static readonly JobKind Handshake = new(
        "handshake",
        "mesh",
        "TLS handshakes fail at a proxy's listener.",
        "Find out who connects. A caller must use its own proxy.")
    {
        IsMinor = true,
        PastSummary = "TLS handshakes failed at a proxy's listener.",
        GatewayAdvice = "Check the listener's certificate and TLS settings, and whether its clients accept them.",
    };

    public static readonly JobKind AccessLog = new(
        "access-log",
        "mesh",
        "A proxy drops lines of its access log.",
        "Check the log's file, or the program that reads it.")
    { IsMinor = true, PastSummary = "A proxy dropped lines of its access log." };

    public static readonly JobKind RegistratorSilent = new(
        "registrator-silent",
        "services",
        "A registrator does not report to its agent, so the services of its node may be out of date.",
        "Check that it runs and that its token has service:write, and read its log. If it is gone for good, restart the agent.")
    { IsLasting = true, NeedsLeader = true, Controller = ControllerKinds.Registrator };

    public static readonly JobKind RegistratorSource = new(
        "registrator-source",
        "services",
        "A registrator cannot follow its pods or containers, so their services are out of date.",
        "Check its connection to the Kubernetes API server or the Docker engine, and its permissions there.")
    { IsLasting = true, Controller = ControllerKinds.Registrator };

    public static readonly JobKind Registration = new(
        "registration",
        "services",
        "A registrator cannot update the services of its agent.",
        "Correct what the error names. If it is a permission, check the registrator's token.")
    { IsLasting = true, NeedsLeader = true, PatienceSeconds = 30, Controller = ControllerKinds.Registrator };

    public static readonly JobKind ServiceSyncSilent = new(
        "service-sync-silent",
        "services",
        "Service sync has stopped reporting, so the synced services may be out of date.",
        "Check that its pod runs and can reach Consul, and read its log.")
    { IsLasting = true, NeedsLeader = true, Controller = ControllerKinds.ServiceSync };

    public static readonly JobKind ServiceSyncSource = new(
        "service-sync-source",
        "services",
        "Service sync cannot follow Kubernetes, so the synced services are out of date.",
        "Check its connection to the Kubernetes API server, and its permissions there.")
    { IsLasting = true, Controller = ControllerKinds.ServiceSync };

    public static readonly JobKind ServiceSync = new(
        "service-sync",
        "services",
        "Service sync cannot update the synced services.",
        "Correct what the error names. The log of the pod that holds the Lease has each failed request.")
    { IsLasting = true, NeedsLeader = true, PatienceSeconds = 60, Controller = ControllerKinds.ServiceSync };

    public static readonly JobKind DnsForwarding = new(
        "dns-forwarding",
        "dns",
        "The DNS of Kubernetes does not forward queries to Consul, so pods cannot resolve its names.",
        "Read the condition DnsForwarding in \"kubectl describe consulcluster\".")
    { IsLasting = true, Controller = ControllerKinds.Operator };

    public static readonly JobKind ServerSpread = new(
        "server-spread",
        "quorum",
        "One node or zone of Kubernetes has a majority of the servers, so its failure would cost the quorum.",
        "Move one of those servers: delete its pod once another node has room, or replace it if its volume is local.")
    { IsLasting = true, IsMinor = true, Controller = ControllerKinds.Operator };

    public static readonly JobKind GatewayApiRule = new(
        "gateway-api-rule",
        "gateways",
        "A route or a policy of the Gateway API does not take effect as it is written.",
        "Correct it. \"kubectl describe\" shows all its conditions and Events.")
    { IsLasting = true, IsMinor = true, Controller = ControllerKinds.Operator };

    public static readonly JobKind GossipUdp = new(
        "gossip-udp",
        "agents",
        "An agent's gossip works over TCP only. It learns of changes late, and \"consul keyring\" fails.",
        "Open the port that the error names for UDP, in both directions, in the firewall of that machine and of its network.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind PacketLoss = new(
        "packet-loss",
        "agents",
        "The network of an agent loses packets, which slows its requests, and can cause elections.",
        "Measure the loss with \"ping\" from that machine to the others, and check its link and its interface (\"ip -s link\"). If several "
        + "agents report it, check the network between them.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind AdvertisedAddress = new(
        "advertised-address",
        "agents",
        "An agent runs, but the others cannot reach the address that it advertises, so they keep taking it for failed.",
        "Open the port that the error names for TCP and UDP, in the firewall of that machine and of its network.")
    { IsLasting = true };

    public static readonly JobKind WanJoin = new(
        "wan-join",
        "replication",
        "A server cannot join other servers in the WAN pool.",
        "Check that the servers which the error names run, have the same gossip key, and can be reached at port 8302.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind RefusedRequests = new(
        "refused-requests",
        "agents",
        "A program keeps sending a request that is refused.",
        "Correct the request in the program at that address. The agent logs each request at the level debug.")
    { IsMinor = true, IsForgottenWhenIdle = true, PastSummary = "A program kept sending a request that was refused." };

    public static readonly JobKind EmptyLookups = new(
        "empty-lookups",
        "services",
        "A program keeps looking up a name that finds nothing.",
        "Compare the name and the tag with \"consul catalog services -tags\", and correct the registration or the lookup. "
        + "If the catalog has them, check that the lookup's token may read the service and its nodes.")
    { IsMinor = true, IsForgottenWhenIdle = true, PastSummary = "A program kept looking up a name that found nothing." };

    public static readonly JobKind DuplicateServiceId = new(
        "duplicate-service-id",
        "services",
        "Two services in an agent's configuration have the same ID, so only one of them is registered.",
        "Give each of them an ID of its own, and run \"consul reload\" there.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind NoApiPort = new(
        "no-api-port",
        "agents",
        "An agent has proxies, but does not serve the HTTP API that they need.",
        "Set ports.http or ports.https in that agent's configuration, restart it, and start its proxies.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind LoopbackService = new(
        "loopback-service",
        "services",
        "A service is registered with a loopback address, which callers on other machines cannot reach.",
        "If it has such callers, remove the address from its definition, so that the node's is used, and run \"consul reload\" there.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind UnknownPrimary = new(
        "unknown-primary",
        "replication",
        "A server does not know its primary datacenter, so it cannot pass on requests about ACLs, config entries and the CA.",
        "Correct primary_datacenter in that server's configuration, and restart it. If the name is right, run \"consul join -wan\".")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind JoinTokenExpiry = new(
        "join-token-expiry",
        "tokens",
        "A reusable join token expires soon, or has expired. New machines cannot join with it then.",
        "Create another with \"consul cluster token create -reusable\" and the same prefix, and give it to the new machines. "
        + "If no more of them will join, delete the token.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind OpenAnonymousToken = new(
        "open-anonymous-token",
        "tokens",
        "Anybody can change the datacenter without a token.",
        "Find the policy with \"consul acl token read -accessor-id=anonymous\", and remove it with \"consul acl token update\". "
        + "Give the programs that need it tokens of their own first.")
    { IsLasting = true, IsMinor = true };

    public static readonly JobKind RefusedAgent = new(
        "refused-agent",
        "agents",
        "An agent cannot connect to the servers, because it has no valid certificate or does not accept theirs.",
        "Run \"consul status\" on that agent, which says why it has no certificate. Check its ca_file, auto_encrypt.tls and its clock.")
    { IsMinor = true, PastSummary = "An agent could not connect to the servers, because of a certificate." };

    /// <summary>Causes come before their effects. Findings have the same order.</summary>
    public static readonly IReadOnlyList<JobKind> All =
    [
        TlsFiles, CertificateExpiry, AgentCertificate, DataDirectory, Disk, Snapshot, RaftLog,
        HeapFull, SavedRegistrations, MemoryPressure, Commit, Read, Accept, ApiPort, GrpcPort, AdvertisedAddress,
        Rejoin, DuplicateAgent, OwnCluster, Configuration, PendingSecuritySettings, PendingSettings, Reload, BootstrapEntry, Rpc, CaUpkeep,
        CaSigning, Leaf, LeaderDuty, RateLimit, Token, DeletedManagementToken, SecondaryManagementToken, InvalidAclRule, UnknownAclRule,
        Sync, Views, Report, Http, AgentTask, Watch, WatchProgram, WatchHandler, Check, ExternalChecks, Login, Audit, AuditLoss,
        DatacenterDown, Datacenter, DnsPort, Dns, Recursor, LoggedError, Telemetry, Listener, ProxyConfig, ProxyCertificate, ProxyReady,
        JwtKeys, Inbound, Delivery, Upstream, Ejection, Handshake, AccessLog, RegistratorSilent, RegistratorSource, Registration,
        ServiceSyncSilent, ServiceSyncSource, ServiceSync, DnsForwarding, ServerSpread, GatewayApiRule, GossipUdp, WanJoin,
        DuplicateServiceId, NoApiPort, UnknownPrimary, OpenAnonymousToken, RefusedAgent, RefusedRequests, EmptyLookups,
        JoinTokenExpiry, LoopbackService, PacketLoss,
    ];

    private static readonly FrozenDictionary<string, JobKind> _byName =
        All.ToFrozenDictionary(static kind => kind.Name, StringComparer.Ordinal);

    /// <returns>Null for a kind of a later release.</returns>
    public static JobKind? Find(string name) => _byName.GetValueOrDefault(name);
}
