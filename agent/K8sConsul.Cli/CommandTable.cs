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
using K8sConsul.Cli.Commands.ConnectCa;
using K8sConsul.Cli.Commands.Debugging;
using K8sConsul.Cli.Commands.Development;
using K8sConsul.Cli.Commands.Kv;
using K8sConsul.Cli.Commands.Locks;
using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Cli.Commands.Operator;
using K8sConsul.Cli.Commands.Peerings;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Cli.Commands.RemoteJobs;
using K8sConsul.Cli.Commands.Services;
using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Cli.Commands.Template;
using K8sConsul.Cli.Commands.Tls;
using K8sConsul.Cli.Commands.Watches;

namespace K8sConsul.Cli;

/// <summary>Every command with its line in the listings.</summary>
/// <remarks>A new command gets a line in <see cref="Entries"/> and an arm of Create; a test compares the two.</remarks>
internal static class CommandTable
{
    /// <summary>In the byte order of their names.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> Entries =>
    [
        new("acl", "Interact with Consul's ACLs"),
        new("acl auth-method", "Manage Consul's ACL auth methods"),
        new("acl auth-method create", "Create an ACL auth method"),
        new("acl auth-method delete", "Delete an ACL auth method"),
        new("acl auth-method list", "Lists ACL auth methods"),
        new("acl auth-method read", "Read an ACL auth method"),
        new("acl auth-method update", "Update an ACL auth method"),
        new("acl binding-rule", "Manage Consul's ACL binding rules"),
        new("acl binding-rule create", "Create an ACL binding rule"),
        new("acl binding-rule delete", "Delete an ACL binding rule"),
        new("acl binding-rule list", "Lists ACL binding rules"),
        new("acl binding-rule read", "Read an ACL binding rule"),
        new("acl binding-rule update", "Update an ACL binding rule"),
        new("acl bootstrap", "Bootstrap Consul's ACL system"),
        new("acl policy", "Manage Consul's ACL policies"),
        new("acl policy create", "Create an ACL policy"),
        new("acl policy delete", "Delete an ACL policy"),
        new("acl policy list", "Lists ACL policies"),
        new("acl policy read", "Read an ACL policy"),
        new("acl policy update", "Update an ACL policy"),
        new("acl role", "Manage Consul's ACL roles"),
        new("acl role create", "Create an ACL role"),
        new("acl role delete", "Delete an ACL role"),
        new("acl role list", "Lists ACL roles"),
        new("acl role read", "Read an ACL role"),
        new("acl role update", "Update an ACL role"),
        new("acl set-agent-token", "Assign tokens for the Consul Agent's usage"),
        new("acl templated-policy", "Show Consul's ACL templated policies"),
        new("acl templated-policy list", "Lists ACL templated policies"),
        new("acl templated-policy preview", "Preview the policy that an ACL templated policy becomes"),
        new("acl templated-policy read", "Read an ACL templated policy"),
        new("acl token", "Manage Consul's ACL tokens"),
        new("acl token clone", "Clone an ACL token"),
        new("acl token create", "Create an ACL token"),
        new("acl token delete", "Delete an ACL token"),
        new("acl token list", "List ACL tokens"),
        new("acl token read", "Read an ACL token"),
        new("acl token update", "Update an ACL token"),
        new("acl translate-rules", "Translate the legacy rule syntax into the current syntax"),
        new("agent", "Runs a Consul agent"),
        new("catalog", "Interact with the catalog"),
        new("catalog datacenters", "Lists all known datacenters"),
        new("catalog nodes", "Lists all nodes in the given datacenter"),
        new("catalog services", "Lists all registered services in a datacenter"),
        new("connect", "Run and configure the service mesh"),
        .. ConnectCaCommands.Entries,
        .. ProxyCommands.Entries,
        new("debug", "Records a debugging archive for operators"),
        new("dev", "Starts a datacenter on this machine"),
        new("event", "Fire a new event"),
        new("exec", "Executes a command on Consul nodes"),
        new("force-leave", "Forces a member of the cluster to enter the \"left\" state"),
        new("info", "Provides debugging information for operators."),
        new("join", "Tell Consul agent to join cluster"),
        new("keygen", "Generates a new encryption key"),
        new("keyring", "Manages gossip layer encryption keys"),
        new("kv", "Interact with the key-value store"),
        new("kv delete", "Removes data from the KV store"),
        new("kv export", "Exports a tree from the KV store as JSON"),
        new("kv get", "Retrieves or lists data from the KV store"),
        new("kv import", "Imports a tree stored as JSON to the KV store"),
        new("kv put", "Sets or updates data in the KV store"),
        new("leave", "Gracefully leaves the Consul cluster and shuts down"),
        new("lock", "Execute a command holding a lock"),
        new("login", "Login to Consul using an auth method"),
        new("logout", "Destroy a Consul token created with login"),
        new("maint", "Controls node or service maintenance mode"),
        new("members", "Lists the members of a Consul cluster"),
        .. MigrationCommands.Entries,
        new("monitor", "Stream logs from a Consul agent"),
        new("operator", "Provides cluster-level tools for Consul operators"),
        new("operator autopilot", "Provides tools for modifying Autopilot configuration"),
        new("operator autopilot get-config", "Display the current Autopilot configuration"),
        new("operator autopilot set-config", "Modify the current Autopilot configuration"),
        new("operator autopilot state", "Display the current Autopilot state"),
        new("operator raft", "Provides cluster-level tools for Consul operators"),
        new("operator raft list-peers", "Display the current Raft peer configuration"),
        new("operator raft remove-peer", "Remove a Consul server from the Raft configuration"),
        new("operator raft transfer-leader", "Transfer raft leadership to another node"),
        new("operator usage", "Provides cluster-level usage information"),
        new("operator usage instances", "Display service instance usage information"),
        new("peering", "Create and manage peering connections between Consul clusters"),
        new("peering delete", "Delete a peering connection"),
        new("peering establish", "Establish a peering connection"),
        new("peering exported-services", "Lists exported services to a peer"),
        new("peering generate-token", "Generate a peering token"),
        new("peering list", "List peering connections"),
        new("peering read", "Read a peering connection"),
        new("reload", "Triggers the agent to reload configuration files"),
        new("rtt", "Estimates network round trip time between nodes"),
        new("services", "Interact with services"),
        new("services deregister", "Deregister services with the local agent"),
        new("services export", "Export a service from one peer to another"),
        new("services exported-services", "Lists exported services"),
        new("services imported-services", "Lists imported services"),
        new("services register", "Register services with the local agent"),
        new("snapshot", "Saves, restores and inspects snapshots of Consul server state"),
        new("snapshot decode", "Decodes a Consul snapshot file to JSON"),
        new("snapshot inspect", "Displays information about a Consul snapshot file"),
        new("snapshot restore", "Restores snapshot of Consul server state"),
        new("snapshot save", "Saves snapshot of Consul server state"),
        new("template", "Renders templates to files and keeps them up to date"),
        new("tls", "Builtin helpers for creating CAs and certificates"),
        new("tls ca", "Helpers for CAs"),
        new("tls ca create", "Create a new consul CA"),
        new("tls cert", "Helpers for certificates"),
        new("tls cert create", "Create a new certificate"),
        new("troubleshoot", "Diagnose network problems"),
        new("troubleshoot ports", "Prints open and closed ports of an agent"),
        new("validate", "Validate config files/directories"),
        new("version", "Prints the Consul version"),
        new("watch", "Watch for changes in Consul"),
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
            "connect" => CreateConnect(name, terminal),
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
            "reload" => new ReloadCommand(terminal),
            "rtt" => new RttCommand(terminal),
            "troubleshoot" => new CommandGroup(terminal, GroupTexts.Troubleshoot),
            "troubleshoot ports" => new TroubleshootPortsCommand(terminal),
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
            _ => ConnectCaCommands.Create(name, terminal) ?? ProxyCommands.Create(name, terminal),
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
            "kv import" => new KvImportCommand(terminal),
            "kv put" => new KvPutCommand(terminal),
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
            "operator raft remove-peer" => new RaftRemovePeerCommand(terminal),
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
