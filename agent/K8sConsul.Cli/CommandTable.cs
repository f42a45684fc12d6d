using K8sConsul.Agent.Lifecycle;
using K8sConsul.Cli.Commands.Agent;
using K8sConsul.Cli.Commands;
using K8sConsul.Cli.Commands.Acl;
using K8sConsul.Cli.Commands.Acl.AuthMethods;
using K8sConsul.Cli.Commands.Acl.BindingRules;
using K8sConsul.Cli.Commands.Acl.Policies;
using K8sConsul.Cli.Commands.Acl.Roles;
using K8sConsul.Cli.Commands.Acl.TemplatedPolicies;
using K8sConsul.Cli.Commands.Acl.Tokens;
using K8sConsul.Cli.Commands.Catalog;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Commands.Config;
using K8sConsul.Cli.Commands.ConnectCa;
using K8sConsul.Cli.Commands.Debugging;
using K8sConsul.Cli.Commands.Development;
using K8sConsul.Cli.Commands.Health;
using K8sConsul.Cli.Commands.Intentions;
using K8sConsul.Cli.Commands.Kv;
using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Cli.Commands.Kv.Sync;
using K8sConsul.Cli.Commands.Locks;
using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Cli.Commands.Operator;
using K8sConsul.Cli.Commands.Operator.Recovery;
using K8sConsul.Cli.Commands.Peerings;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Cli.Commands.RemoteJobs;
using K8sConsul.Cli.Commands.Services;
using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Cli.Commands.Status;
using K8sConsul.Cli.Commands.Template;
using K8sConsul.Cli.Commands.Tls;
using K8sConsul.Cli.Commands.Troubleshoot;
using K8sConsul.Cli.Commands.Watches;

namespace K8sConsul.Cli;

/// <summary>Every command with its line in the listings.</summary>
/// <remarks>A new command gets a line in <see cref="Entries"/> and an arm of Create; a test compares the two.</remarks>
internal static class CommandTable
{
    /// <summary>In the byte order of their names.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> Entries =>
    [
        new("acl", "Manage tokens, policies and logins"),
        new("acl auth-method", "Manage auth methods"),
        new("acl auth-method create", "Add an auth method"),
        new("acl auth-method delete", "Remove an auth method"),
        new("acl auth-method list", "List the auth methods"),
        new("acl auth-method read", "Show an auth method"),
        new("acl auth-method update", "Change an auth method"),
        new("acl binding-rule", "Manage binding rules"),
        new("acl binding-rule create", "Add a binding rule"),
        new("acl binding-rule delete", "Remove a binding rule"),
        new("acl binding-rule list", "List the binding rules"),
        new("acl binding-rule read", "Show a binding rule"),
        new("acl binding-rule update", "Change a binding rule"),
        new("acl bootstrap", "Create the first management token"),
        new("acl policy", "Manage policies"),
        new("acl policy create", "Add a policy"),
        new("acl policy delete", "Remove a policy"),
        new("acl policy list", "List the policies"),
        new("acl policy read", "Show a policy"),
        new("acl policy update", "Change a policy"),
        new("acl role", "Manage roles"),
        new("acl role create", "Add a role"),
        new("acl role delete", "Remove a role"),
        new("acl role list", "List the roles"),
        new("acl role read", "Show a role"),
        new("acl role update", "Change a role"),
        new("acl set-agent-token", "Set a token that the agent itself uses"),
        new("acl templated-policy", "Show the built-in policy templates"),
        new("acl templated-policy list", "List the policy templates"),
        new("acl templated-policy preview", "Print the rules that a template produces"),
        new("acl templated-policy read", "Show one policy template"),
        new("acl token", "Manage tokens"),
        new("acl token clone", "Copy a token under a new secret"),
        new("acl token create", "Add a token"),
        new("acl token delete", "Remove a token"),
        new("acl token list", "List the tokens"),
        new("acl token read", "Show a token"),
        new("acl token update", "Change a token"),
        new("acl translate-rules", "Convert rules written before Consul 1.4"),
        new("agent", "Run a server or client agent"),
        new("catalog", "List datacenters, nodes and services"),
        new("catalog datacenters", "List the datacenters"),
        new("catalog nodes", "List the nodes of a datacenter"),
        new("catalog services", "List the services of a datacenter"),
        new("cluster", "Create a secure cluster on machines"),
        new("cluster init", "Make this machine the first server of a cluster"),
        new("cluster join", "Add this machine to a cluster, with a join token"),
        new("cluster remove", "Remove a machine and its ACL token"),
        new("cluster token", "Manage the tokens with which machines join"),
        new("cluster token create", "Create a join token"),
        new("cluster token delete", "Delete a join token"),
        new("cluster token list", "List the join tokens"),
        new("config", "Manage config entries"),
        new("config delete", "Delete a config entry"),
        new("config list", "List the config entries"),
        new("config read", "Print a config entry as JSON"),
        new("config write", "Create or replace a config entry"),
        new("connect", "Run and configure the service mesh"),
        .. ConnectCaCommands.Entries,
        .. ProxyCommands.Entries
            .Append(new("connect expose", "Publish a service through an ingress gateway"))
            .OrderBy(static entry => entry.Key, StringComparer.Ordinal),
        new("debug", "Collect an agent's metrics and logs in an archive"),
        new("dev", "Start a datacenter on this machine"),
        new("event", "Send a user event to all agents"),
        new("exec", "Run a program on other nodes"),
        new("force-leave", "Mark a failed member as having left"),
        new("health", "List failing checks, or the instances of a service"),
        new("info", "Show an agent's internal statistics"),
        new("intention", "Control which services may call each other"),
        new("intention check", "Test whether a call is allowed, and why"),
        new("intention create", "Allow or deny calls between two services"),
        new("intention delete", "Remove an intention"),
        new("intention get", "Show one intention"),
        new("intention list", "List all intentions by precedence"),
        new("intention match", "List the intentions that apply to a service"),
        new("join", "Connect the agent to other members"),
        new("keygen", "Print a random gossip key"),
        new("keyring", "List and rotate the gossip keys"),
        new("kv", "Read and write the key/value store"),
        new("kv delete", "Delete a key or a prefix"),
        new("kv export", "Print the keys below a prefix as JSON"),
        new("kv get", "Read a key or a prefix"),
        new("kv history", "Show the earlier versions of keys"),
        new("kv import", "Write the keys of an export"),
        new("kv purge", "Erase the earlier versions of keys"),
        new("kv put", "Write a key"),
        new("kv retention", "Choose which keys have a history"),
        new("kv retention delete", "Remove a rule and its versions"),
        new("kv retention list", "List the retention rules"),
        new("kv retention set", "Add or change a rule"),
        new("kv rollback", "Return keys to an earlier state"),
        new("kv sync", "Make a prefix equal to a directory or an export"),
        new("kv ttl", "Show when keys expire"),
        new("leave", "Remove the agent from the cluster and stop it"),
        new("lock", "Run a program under a distributed lock"),
        new("login", "Exchange credentials for a token"),
        new("logout", "Delete the token of a login"),
        new("maint", "Take a node or service out of rotation, or back in"),
        new("members", "Show the agents of the cluster"),
        .. MigrationCommands.Entries,
        new("monitor", "Follow an agent's log"),
        new("operator", "Inspect and repair the servers"),
        new("operator autopilot", "Manage the automatic cleanup and promotion of servers"),
        new("operator autopilot get-config", "Show the Autopilot settings"),
        new("operator autopilot set-config", "Change the Autopilot settings"),
        new("operator autopilot state", "Show the health of each server"),
        new("operator raft", "Manage the Raft peers"),
        new("operator raft list-peers", "List the servers and their Raft roles"),
        new("operator raft raise-format", "Turn on the fixes that need a higher format version"),
        new("operator raft recover", "Restart a cluster that has lost its quorum for good"),
        new("operator raft remove-peer", "Remove a server from the peer set"),
        new("operator raft replace-entry", "Empty a log entry at which all servers stop"),
        new("operator raft show-entry", "Show a log entry of a stopped server"),
        new("operator raft transfer-leader", "Make another server the leader"),
        new("operator usage", "Count what is registered"),
        new("operator usage instances", "Count nodes, services and instances"),
        new("peering", "Link this cluster with independent ones"),
        new("peering delete", "End a peering"),
        new("peering establish", "Start a peering from a token"),
        new("peering exported-services", "List the services that one peer can see"),
        new("peering generate-token", "Create the token that another cluster peers with"),
        new("peering list", "List the peerings"),
        new("peering read", "Show one peering"),
        new("query", "Inspect prepared queries"),
        new("query list", "List the prepared queries"),
        new("reload", "Make the agent read its configuration again"),
        new("rtt", "Estimate the latency between two nodes"),
        new("services", "Register, deregister and export services"),
        new("services deregister", "Remove services from the agent"),
        new("services export", "Make a service visible to peers"),
        new("services exported-services", "List the services that peers can see"),
        new("services imported-services", "List the services that peers offer"),
        new("services register", "Add services to the agent"),
        new("session", "Inspect sessions"),
        new("session list", "List the sessions"),
        new("snapshot", "Back up and restore the cluster's data"),
        new("snapshot decode", "Print a snapshot's records as JSON"),
        new("snapshot inspect", "Summarize a snapshot file"),
        new("snapshot restore", "Replace the cluster's data with a snapshot"),
        new("snapshot save", "Write the cluster's data to a file"),
        new("status", "Show whether the datacenter is well, and what to do if not"),
        new("template", "Render templates to files and keep them up to date"),
        new("tls", "Create certificates for agents and the CLI"),
        new("tls ca", "Manage a certificate authority in files"),
        new("tls ca create", "Write a CA certificate and its key"),
        new("tls cert", "Issue certificates from a CA in files"),
        new("tls cert create", "Write a certificate and its key"),
        new("troubleshoot", "Diagnose network problems"),
        new("troubleshoot ports", "Test which ports of an agent are reachable"),
        new("troubleshoot upstream", "Find out why one service of the mesh cannot call another"),
        new("validate", "Check an agent's configuration without starting it"),
        new("version", "Show the API level and the release"),
        new("watch", "Run a program whenever a query's result changes"),
    ];

    /// <summary>Whether these two or more words are a command.</summary>
    public static bool HasSubcommand(string name)
    {
        return name.Contains(' ', StringComparison.Ordinal) && Entries.Any(entry => string.Equals(entry.Key, name, StringComparison.Ordinal));
    }

    /// <summary>Null when there is no such command.</summary>
    /// <remarks>One method per first word, so that only the types of that word's commands are loaded: a start is measured in milliseconds.</remarks>
    public static Command? Create(string name, Terminal terminal)
    {
        int blank = name.IndexOf(' ', StringComparison.Ordinal);
        return (blank < 0 ? name : name[..blank]) switch
        {
            "acl" => CreateAcl(name, terminal),
            "agent" => CreateAgent(name, terminal),
            "catalog" => CreateCatalog(name, terminal),
            "cluster" => CreateCluster(name, terminal),
            "config" => CreateConfig(name, terminal),
            "connect" => CreateConnect(name, terminal),
            "intention" => CreateIntention(name, terminal),
            "kv" => CreateKv(name, terminal),
            "migrate" => MigrationCommands.Create(name, terminal),
            "operator" => CreateOperator(name, terminal),
            "peering" => CreatePeering(name, terminal),
            "services" => CreateServices(name, terminal),
            "snapshot" => CreateSnapshot(name, terminal),
            "template" => CreateTemplate(name, terminal),
            "tls" => CreateTls(name, terminal),
            "validate" => CreateValidate(name, terminal),
            _ => CreateSingle(name, terminal),
        };
    }

    private static Command? CreateSingle(string name, Terminal terminal)
    {
        return name switch
        {
            "debug" => new DebugCommand(terminal),
            "dev" => new DevCommand(terminal),
            "event" => new EventCommand(terminal),
            "exec" => new ExecCommand(terminal),
            "force-leave" => new ForceLeaveCommand(terminal),
            "health" => new HealthCommand(terminal),
            "info" => new InfoCommand(terminal),
            "join" => new JoinCommand(terminal),
            "keygen" => new KeygenCommand(terminal),
            "keyring" => new KeyringCommand(terminal),
            "leave" => new LeaveCommand(terminal),
            "lock" => new LockCommand(terminal),
            "login" => new LoginCommand(terminal),
            "logout" => new LogoutCommand(terminal),
            "maint" => new MaintCommand(terminal),
            "members" => new MembersCommand(terminal),
            "monitor" => new MonitorCommand(terminal),
            "query" => new CommandGroup(terminal, GroupTexts.Query),
            "query list" => new QueryListCommand(terminal),
            "reload" => new ReloadCommand(terminal),
            "rtt" => new RttCommand(terminal),
            "session" => new CommandGroup(terminal, GroupTexts.Session),
            "session list" => new SessionListCommand(terminal),
            "status" => new StatusCommand(terminal),
            "troubleshoot" => new CommandGroup(terminal, GroupTexts.Troubleshoot),
            "troubleshoot ports" => new TroubleshootPortsCommand(terminal),
            "troubleshoot upstream" => new TroubleshootUpstreamCommand(terminal),
            "version" => new VersionCommand(terminal),
            "watch" => new WatchCommand(terminal),
            _ => null,
        };
    }

    /// <summary>Here begins what only a running agent needs: the web server and all the rest.</summary>
    private static AgentCommand? CreateAgent(string name, Terminal terminal)
    {
        return name is "agent" ? new AgentCommand(terminal, new ConsulAgentFactory()) : null;
    }

    /// <summary>Here begins the template language with all its functions.</summary>
    private static TemplateCommand? CreateTemplate(string name, Terminal terminal)
    {
        return name is "template" ? new TemplateCommand(terminal, "consul template") : null;
    }

    private static Command? CreateConnect(string name, Terminal terminal)
    {
        return name switch
        {
            "connect" => new CommandGroup(terminal, GroupTexts.Connect),
            "connect expose" => new ExposeCommand(terminal),
            _ => ConnectCaCommands.Create(name, terminal) ?? ProxyCommands.Create(name, terminal),
        };
    }

    private static Command? CreateConfig(string name, Terminal terminal)
    {
        return name switch
        {
            "config" => new CommandGroup(terminal, GroupTexts.Config),
            "config delete" => new ConfigDeleteCommand(terminal),
            "config list" => new ConfigListCommand(terminal),
            "config read" => new ConfigReadCommand(terminal),
            "config write" => new ConfigWriteCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateIntention(string name, Terminal terminal)
    {
        return name switch
        {
            "intention" => new CommandGroup(terminal, GroupTexts.Intention),
            "intention check" => new IntentionCheckCommand(terminal),
            "intention create" => new IntentionCreateCommand(terminal),
            "intention delete" => new IntentionDeleteCommand(terminal),
            "intention get" => new IntentionGetCommand(terminal),
            "intention list" => new IntentionListCommand(terminal),
            "intention match" => new IntentionMatchCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateTls(string name, Terminal terminal)
    {
        return name switch
        {
            "tls" => new CommandGroup(terminal, GroupTexts.Tls),
            "tls ca" => new CommandGroup(terminal, GroupTexts.TlsCa),
            "tls ca create" => new TlsCaCreateCommand(terminal),
            "tls cert" => new CommandGroup(terminal, GroupTexts.TlsCert),
            "tls cert create" => new TlsCertCreateCommand(terminal),
            _ => null,
        };
    }

    private static ValidateCommand? CreateValidate(string name, Terminal terminal)
    {
        return name is "validate" ? new ValidateCommand(terminal) : null;
    }

    private static Command? CreateAcl(string name, Terminal terminal)
    {
        return name switch
        {
            "acl" => new CommandGroup(terminal, AclTexts.Acl),
            "acl auth-method" => new CommandGroup(terminal, AclTexts.AuthMethod),
            "acl auth-method create" => new AuthMethodCreateCommand(terminal),
            "acl auth-method delete" => new AuthMethodDeleteCommand(terminal),
            "acl auth-method list" => new AuthMethodListCommand(terminal),
            "acl auth-method read" => new AuthMethodReadCommand(terminal),
            "acl auth-method update" => new AuthMethodUpdateCommand(terminal),
            "acl binding-rule" => new CommandGroup(terminal, AclTexts.BindingRule),
            "acl binding-rule create" => new BindingRuleCreateCommand(terminal),
            "acl binding-rule delete" => new BindingRuleDeleteCommand(terminal),
            "acl binding-rule list" => new BindingRuleListCommand(terminal),
            "acl binding-rule read" => new BindingRuleReadCommand(terminal),
            "acl binding-rule update" => new BindingRuleUpdateCommand(terminal),
            "acl bootstrap" => new BootstrapCommand(terminal),
            "acl policy" => new CommandGroup(terminal, AclTexts.Policy),
            "acl policy create" => new PolicyCreateCommand(terminal),
            "acl policy delete" => new PolicyDeleteCommand(terminal),
            "acl policy list" => new PolicyListCommand(terminal),
            "acl policy read" => new PolicyReadCommand(terminal),
            "acl policy update" => new PolicyUpdateCommand(terminal),
            "acl role" => new CommandGroup(terminal, AclTexts.Role),
            "acl role create" => new RoleCreateCommand(terminal),
            "acl role delete" => new RoleDeleteCommand(terminal),
            "acl role list" => new RoleListCommand(terminal),
            "acl role read" => new RoleReadCommand(terminal),
            "acl role update" => new RoleUpdateCommand(terminal),
            "acl set-agent-token" => new SetAgentTokenCommand(terminal),
            "acl templated-policy" => new CommandGroup(terminal, AclTexts.TemplatedPolicy),
            "acl templated-policy list" => new TemplatedPolicyListCommand(terminal),
            "acl templated-policy preview" => new TemplatedPolicyPreviewCommand(terminal),
            "acl templated-policy read" => new TemplatedPolicyReadCommand(terminal),
            "acl token" => new CommandGroup(terminal, AclTexts.Token),
            "acl token clone" => new TokenCloneCommand(terminal),
            "acl token create" => new TokenCreateCommand(terminal),
            "acl token delete" => new TokenDeleteCommand(terminal),
            "acl token list" => new TokenListCommand(terminal),
            "acl token read" => new TokenReadCommand(terminal),
            "acl token update" => new TokenUpdateCommand(terminal),
            "acl translate-rules" => new TranslateRulesCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateKv(string name, Terminal terminal)
    {
        return name switch
        {
            "kv" => new CommandGroup(terminal, GroupTexts.Kv),
            "kv delete" => new KvDeleteCommand(terminal),
            "kv export" => new KvExportCommand(terminal),
            "kv get" => new KvGetCommand(terminal),
            "kv history" => new HistoryCommand(terminal),
            "kv import" => new KvImportCommand(terminal),
            "kv purge" => new PurgeCommand(terminal),
            "kv put" => new KvPutCommand(terminal),
            "kv retention" => new CommandGroup(terminal, GroupTexts.KvRetention),
            "kv retention delete" => new RetentionDeleteCommand(terminal),
            "kv retention list" => new RetentionListCommand(terminal),
            "kv retention set" => new RetentionSetCommand(terminal),
            "kv rollback" => new RollbackCommand(terminal),
            "kv sync" => new SyncCommand(terminal),
            "kv ttl" => new TtlCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateCatalog(string name, Terminal terminal)
    {
        return name switch
        {
            "catalog" => new CommandGroup(terminal, GroupTexts.Catalog),
            "catalog datacenters" => new CatalogDatacentersCommand(terminal),
            "catalog nodes" => new CatalogNodesCommand(terminal),
            "catalog services" => new CatalogServicesCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateCluster(string name, Terminal terminal)
    {
        return name switch
        {
            "cluster" => new CommandGroup(terminal, GroupTexts.Cluster),
            "cluster init" => new ClusterInitCommand(terminal),
            "cluster join" => new ClusterJoinCommand(terminal),
            "cluster remove" => new ClusterRemoveCommand(terminal),
            "cluster token" => new CommandGroup(terminal, GroupTexts.ClusterToken),
            "cluster token create" => new JoinTokenCreateCommand(terminal),
            "cluster token delete" => new JoinTokenDeleteCommand(terminal),
            "cluster token list" => new JoinTokenListCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreatePeering(string name, Terminal terminal)
    {
        return name switch
        {
            "peering" => new CommandGroup(terminal, GroupTexts.Peering),
            "peering delete" => new PeeringDeleteCommand(terminal),
            "peering establish" => new PeeringEstablishCommand(terminal),
            "peering exported-services" => new PeeringExportedServicesCommand(terminal),
            "peering generate-token" => new PeeringGenerateTokenCommand(terminal),
            "peering list" => new PeeringListCommand(terminal),
            "peering read" => new PeeringReadCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateServices(string name, Terminal terminal)
    {
        return name switch
        {
            "services" => new CommandGroup(terminal, GroupTexts.Services),
            "services deregister" => new ServicesDeregisterCommand(terminal),
            "services export" => new ServicesExportCommand(terminal),
            "services exported-services" => new ServicesExportedCommand(terminal),
            "services imported-services" => new ServicesImportedCommand(terminal),
            "services register" => new ServicesRegisterCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateOperator(string name, Terminal terminal)
    {
        return name switch
        {
            "operator" => new CommandGroup(terminal, GroupTexts.Operator),
            "operator autopilot" => new CommandGroup(terminal, GroupTexts.OperatorAutopilot),
            "operator autopilot get-config" => new AutopilotGetConfigCommand(terminal),
            "operator autopilot set-config" => new AutopilotSetConfigCommand(terminal),
            "operator autopilot state" => new AutopilotStateCommand(terminal),
            "operator raft" => new CommandGroup(terminal, GroupTexts.OperatorRaft),
            "operator raft list-peers" => new RaftListPeersCommand(terminal),
            "operator raft raise-format" => new RaftRaiseFormatCommand(terminal),
            "operator raft recover" => new RaftRecoverCommand(terminal),
            "operator raft remove-peer" => new RaftRemovePeerCommand(terminal),
            "operator raft replace-entry" => new RaftReplaceEntryCommand(terminal),
            "operator raft show-entry" => new RaftShowEntryCommand(terminal),
            "operator raft transfer-leader" => new RaftTransferLeaderCommand(terminal),
            "operator usage" => new CommandGroup(terminal, GroupTexts.OperatorUsage),
            "operator usage instances" => new UsageInstancesCommand(terminal),
            _ => null,
        };
    }

    private static Command? CreateSnapshot(string name, Terminal terminal)
    {
        return name switch
        {
            "snapshot" => new CommandGroup(terminal, GroupTexts.Snapshot),
            "snapshot decode" => new SnapshotDecodeCommand(terminal),
            "snapshot inspect" => new SnapshotInspectCommand(terminal),
            "snapshot restore" => new SnapshotRestoreCommand(terminal),
            "snapshot save" => new SnapshotSaveCommand(terminal),
            _ => null,
        };
    }
}
