using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Acl.Replication;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl;

/// <summary>Manages ACL tokens, policies, roles and auth methods, and replicates them from the primary datacenter.</summary>
internal sealed class AclModule : IServerModule<AclModule>
{
    /// <summary>The largest policy, with room for JSON escapes.</summary>
    private const long BodyBytesMax = 2 * RuleText.BytesMax;

    private static readonly Permission Read = Permission.To(AclAccess.Read, AclResource.Acl);
    private static readonly Permission Write = Permission.To(AclAccess.Write, AclResource.Acl);

    private readonly ServerContext _server;
    private readonly ReplicationStatus _replication;
    private readonly TokenEndpoints _tokens;
    private readonly LegacyTokenEndpoints _legacyTokens;
    private readonly PolicyEndpoints _policies;
    private readonly RoleEndpoints _roles;
    private readonly AuthMethodEndpoints _authMethods;
    private readonly BindingRuleEndpoints _bindingRules;
    private readonly LoginEndpoints _logins;
    private readonly OidcEndpoints _oidc;
    private readonly AclSystemEndpoints _system;
    private readonly AclReplicaEndpoints _replica;
    private readonly InitialManagementToken _initialManagement;
    private readonly InitialManagementWatch _initialManagementWatch;

    /// <summary>Null in a secondary datacenter, which receives the built-in records by replication.</summary>
    private readonly InitialRecords? _builtins;

    public AclModule(ServerContext server, ClusterParts cluster)
    {
        TokenAuthorizers authorizers = cluster.Authorizers;
        ConsulServerOptions options = server.Options;
        _server = server;
        _replication = new ReplicationStatus(server.Time);
        _tokens = new TokenEndpoints(server.Reader, server.Log, authorizers, server.Time);
        _legacyTokens = new LegacyTokenEndpoints(server.Reader, server.Log, authorizers, server.Time);
        _policies = new PolicyEndpoints(server.Reader, server.Log);
        _roles = new RoleEndpoints(server.Reader, server.Log);
        _authMethods = new AuthMethodEndpoints(server.Reader, server.Log, options.Acl, server.Time);
        _bindingRules = new BindingRuleEndpoints(server.Reader, server.Log, server.Time);
        var methods = new AuthMethodCache(server.Time, server.Loggers.CreateLogger<AuthMethodCache>());
        _logins = new LoginEndpoints(server.Reader, server.Log, authorizers, methods, options.Datacenter, server.Time);
        _oidc = new OidcEndpoints(server.Reader, _logins, methods, server.Time, server.Loggers.CreateLogger<OidcEndpoints>());
        _system = new AclSystemEndpoints(
            server.Reader, server.Log, authorizers, options.DataDirectory, server.Time, options.Datacenter, _replication);
        _replica = new AclReplicaEndpoints(server.Reader);
        _initialManagement = authorizers.InitialManagement;
        _initialManagementWatch = new InitialManagementWatch(
            _initialManagement, options.Acl, options.DataDirectory, server.Jobs, server.Loggers.CreateLogger<InitialManagementWatch>())
        {
            AskOthers = new DeletionQueries(cluster.Raft, new StatsQueries(cluster.Pool)).AskAsync,
            Time = server.Time,
        };
        _initialManagementWatch.Load(cluster.Storage.Log.Last.Index.Value);
        server.Jobs.Probe(JobKinds.OpenAnonymousToken, () => AnonymousRights.FindError(authorizers));
        if (options.Acl.HasPrimaryElsewhere)
        {
            authorizers.Primary = new AclCache(ResolveAtPrimaryAsync, options.Acl, server.Time);
        }
        else
        {
            _builtins = new InitialRecords(cluster.Raft, AclReconciler.HasBegun, StoresBuiltins, server.Time);
        }

        // While ACLs are being enabled, the leader may not have them yet. One of release 2.0 does not store the tokens after a restore.
        bool StoresBuiltins(ServerId leader) => cluster.Directory.Members.Any(
            member => member is { Acls: "1", Release.Length: > 0, Id.Length: > 0 } && new ServerId(member.Id) == leader);
    }

    public AclCatchUps CatchUps { get; } = new();

    public static IEnumerable<ApiRoute> Routes(RouteBinder<AclModule> bind)
    {
        RouteBinder<AclModule> held = bind.After(static m => m._builtins);
        return [.. SystemRoutes(held), .. TokenRoutes(held), .. LegacyTokenRoutes(held), .. PolicyRoutes(held), .. LoginRoutes(held)];
    }

    /// <summary>Why the replication from the primary datacenter fails. Only a leader has errors.</summary>
    public IEnumerable<string> ReplicationErrors() => _replication.Now.Errors.Select(static error => $"ACL {error.Key}: {error.Value}");

    public IEnumerable<Loop> ServerLoops() => [new("initial management token", _initialManagementWatch.RunAsync) { MayFinish = true }];

    public IEnumerable<LeaderDuty> LeaderDuties()
    {
        AclOptions options = _server.Options.Acl;
        var reconciler = new AclReconciler(
            options, _server.Store, _server.LeaderLog, _server.Time, _server.Clock, _server.Loggers.CreateLogger<AclReconciler>())
        {
            Jobs = _server.Jobs,
            WithholdsInitialManagement = () => _initialManagement.FindDeletion() is { IsFromEarlierRun: false, IsUndone: false },
        };
        var replicator = new AclReplicator(
            options,
            _server.SendToPrimary.Invoke,
            _server.Source,
            _server.Store,
            _server.LeaderLog,
            _replication,
            _server.Time,
            _server.Loggers.CreateLogger<AclReplicator>())
        {
            CatchUps = CatchUps,
        };

        // A restart of the reconciler would add the initial management token to a restored state that has its own tokens.
        return
        [
            new("ACL reconciler", reconciler.RunAsync) { MayFinish = true, OutlivesRestore = true },
            new("ACL replication", replicator.RunAsync) { MayFinish = true },
        ];
    }

    private static ApiRoute[] SystemRoutes(RouteBinder<AclModule> bind) =>
    [
        Replicated(
            "bootstrap",
            ReplicatedData.Tokens,
            bind.Put(ApiScope.Leader, Permission.Open, static m => m._system.BootstrapAsync).WithExamples(AclExamples.Bootstrap)),
        Local("replication", bind.Get(ApiScope.Server, Permission.Open, static m => m._system.ReplicationAsync)),
        Local("rules/translate", bind.Post(ApiScope.Server, Read, static m => m._system.TranslateAsync).AsRead()),
        new(
            "/v1/internal/acl/authorize",
            bind.Post(ApiScope.Server, Permission.Open, static m => m._system.AuthorizeAsync).AsRead() with { UsesToken = true })
        {
            NeedsAcls = true,
        },
        Internal(AclReplicaEndpoints.Path, bind.Get(ApiScope.Read, Read, static m => m._replica.ReadAsync)),
        Internal(AclSystemEndpoints.GrantsPath, bind.Get(ApiScope.Server, Permission.AnyToken, static m => m._system.GrantsAsync)),
    ];

    private static ApiRoute[] TokenRoutes(RouteBinder<AclModule> bind) =>
    [
        Token("tokens", bind.Get(ApiScope.Read, Read, static m => m._tokens.ListAsync)),
        OfTokens("token", bind.Put(ApiScope.Leader, Write, static m => m._tokens.CreateAsync).WithExamples(AclExamples.CreateToken)),
        Token("token/self", bind.Get(ApiScope.Read, Permission.Open, static m => m._tokens.ReadSelfAsync) with { UsesToken = true }),
        Token(
            "token/",
            bind.Get(ApiScope.Read, Read, static m => m._tokens.ReadAsync),
            bind.Put(ApiScope.Leader, Write, static m => m._tokens.UpdateAsync).WithExamples(AclExamples.UpdateToken),
            bind.Delete(ApiScope.Leader, Write, static m => m._tokens.DeleteAsync).WithExamples(AclExamples.DeleteToken)),
    ];

    /// <summary>The API from before Consul 1.4. Its list shows secrets, and its other reads name a token by its secret.</summary>
    private static ApiRoute[] LegacyTokenRoutes(RouteBinder<AclModule> bind) =>
    [
        Replicated(
            "create",
            ReplicatedData.Tokens,
            bind.Put(ApiScope.Leader, Write, static m => m._legacyTokens.CreateAsync).WithExamples(AclExamples.CreateLegacyToken)),
        Replicated(
            "update",
            ReplicatedData.Tokens,
            bind.Put(ApiScope.Leader, Write, static m => m._legacyTokens.UpdateAsync).WithExamples(AclExamples.UpdateLegacyToken)),
        Replicated(
            "destroy/",
            ReplicatedData.Tokens,
            bind.Put(ApiScope.Leader, Write, static m => m._legacyTokens.DestroyAsync).WithExamples(AclExamples.DestroyLegacyToken)),
        Replicated(
            "clone/",
            ReplicatedData.Tokens,
            bind.Put(ApiScope.Leader, Write, static m => m._legacyTokens.CloneAsync).WithExamples(AclExamples.CloneLegacyToken)),
        Local("info/", bind.Get(ApiScope.Read, Permission.Open, static m => m._legacyTokens.InfoAsync) with { UsesToken = true }),
        Local("list", bind.Get(ApiScope.Read, Write, static m => m._legacyTokens.ListAsync)),
        new("/v1/acl/rules/translate/", bind.Get(ApiScope.Read, Read, static m => m._legacyTokens.TranslateAsync))
        {
            NeedsAcls = true,
            HasMetaOnFailure = false,
        },
    ];

    private static ApiRoute[] PolicyRoutes(RouteBinder<AclModule> bind) =>
    [
        Local("policies", bind.Get(ApiScope.Read, Read, static m => m._policies.ListAsync)),
        Replicated(
            "policy",
            ReplicatedData.Policies,
            bind.Put(ApiScope.Leader, Write, static m => m._policies.CreateAsync).WithExamples(AclExamples.CreatePolicy)),
        Local("policy/name/", bind.Get(ApiScope.Read, Read, static m => m._policies.ReadByNameAsync)),
        Replicated(
            "policy/",
            ReplicatedData.Policies,
            bind.Get(ApiScope.Read, Read, static m => m._policies.ReadAsync),
            bind.Put(ApiScope.Leader, Write, static m => m._policies.UpdateAsync).WithExamples(AclExamples.UpdatePolicy),
            bind.Delete(ApiScope.Leader, Write, static m => m._policies.DeleteAsync).WithExamples(AclExamples.DeletePolicy)),

        Local("roles", bind.Get(ApiScope.Read, Read, static m => m._roles.ListAsync)),
        Replicated(
            "role",
            ReplicatedData.Roles,
            bind.Put(ApiScope.Leader, Write, static m => m._roles.CreateAsync).WithExamples(AclExamples.CreateRole)),
        Local("role/name/", bind.Get(ApiScope.Read, Read, static m => m._roles.ReadByNameAsync)),
        Replicated(
            "role/",
            ReplicatedData.Roles,
            bind.Get(ApiScope.Read, Read, static m => m._roles.ReadAsync),
            bind.Put(ApiScope.Leader, Write, static m => m._roles.UpdateAsync).WithExamples(AclExamples.UpdateRole),
            bind.Delete(ApiScope.Leader, Write, static m => m._roles.DeleteAsync).WithExamples(AclExamples.DeleteRole)),

        Local("templated-policies", bind.Get(ApiScope.Server, Read, static _ => TemplatedPolicyEndpoints.ListAsync)),
        Local("templated-policy/name/", bind.Get(ApiScope.Server, Read, static _ => TemplatedPolicyEndpoints.ReadAsync)),
        Local(
            "templated-policy/preview/",
            bind.Post(ApiScope.Server, Read, static _ => TemplatedPolicyEndpoints.PreviewAsync).AsRead()),
    ];

    private static ApiRoute[] LoginRoutes(RouteBinder<AclModule> bind) =>
    [
        Local("auth-methods", bind.Get(ApiScope.Read, Read, static m => m._authMethods.ListAsync)),
        Local(
            "auth-method",
            bind.Put(ApiScope.Leader, Write, static m => m._authMethods.CreateAsync).WithExamples(AclExamples.CreateMethod)),
        Local(
            "auth-method/",
            bind.Get(ApiScope.Read, Read, static m => m._authMethods.ReadAsync),
            bind.Put(ApiScope.Leader, Write, static m => m._authMethods.UpdateAsync).WithExamples(AclExamples.UpdateMethod),
            bind.Delete(ApiScope.Leader, Write, static m => m._authMethods.DeleteAsync).WithExamples(AclExamples.DeleteMethod)),

        Local("binding-rules", bind.Get(ApiScope.Read, Read, static m => m._bindingRules.ListAsync)),
        Local(
            "binding-rule",
            bind.Put(ApiScope.Leader, Write, static m => m._bindingRules.CreateAsync).WithExamples(AclExamples.CreateRule)),
        Local(
            "binding-rule/",
            bind.Get(ApiScope.Read, Read, static m => m._bindingRules.ReadAsync),
            bind.Put(ApiScope.Leader, Write, static m => m._bindingRules.UpdateAsync).WithExamples(AclExamples.UpdateRule),
            bind.Delete(ApiScope.Leader, Write, static m => m._bindingRules.DeleteAsync).WithExamples(AclExamples.DeleteRule)),

        Local("login", bind.Post(ApiScope.Leader, Permission.Open, static m => m._logins.LoginAsync).WithExamples(AclExamples.Login)),
        OfTokens(
            "logout",
            bind.Post(ApiScope.Leader, Permission.Open, static m => m._logins.LogoutAsync).WithExamples(AclExamples.Logout)),

        Oidc("auth-url", bind.Post(ApiScope.Leader, Permission.Open, static m => m._oidc.AuthUrlAsync).StoringNothing()),
        Oidc(
            "callback",
            bind.Post(ApiScope.Leader, Permission.Open, static m => m._oidc.CallbackAsync)
                .WithoutExamples("it calls an identity provider")),
        new("/v1/internal/ui/oidc-auth-methods", bind.Get(ApiScope.Read, Permission.Open, static m => m._oidc.ListAsync))
        {
            NeedsAcls = true,
        },
    ];

    private static ApiRoute Oidc(string path, ApiOperation operation) =>
        new("/v1/acl/oidc/" + path, operation) { NeedsAcls = true, BodyBytesMax = OidcEndpoints.BodyBytesMax };

    /// <summary>A route that each datacenter serves itself.</summary>
    private static ApiRoute Local(string path, params ApiOperation[] operations) =>
        Route(path, PrimaryForwarding.None, ReplicatedData.None, operations);

    /// <summary>A route whose handler passes the writes of global tokens to the primary datacenter.</summary>
    private static ApiRoute OfTokens(string path, params ApiOperation[] operations) =>
        Route(path, PrimaryForwarding.None, ReplicatedData.Tokens, operations);

    /// <summary>A route whose writes go to the primary datacenter.</summary>
    private static ApiRoute Replicated(string path, ReplicatedData data, params ApiOperation[] operations) =>
        Route(path, PrimaryForwarding.Writes, data, operations);

    /// <summary>A route whose reads go to the primary datacenter, unless tokens are replicated.</summary>
    private static ApiRoute Token(string path, params ApiOperation[] operations) =>
        Route(path, PrimaryForwarding.TokenReads, ReplicatedData.Tokens, operations);

    private static ApiRoute Route(string path, PrimaryForwarding primary, ReplicatedData data, ApiOperation[] operations) =>
        new("/v1/acl/" + path, operations) { NeedsAcls = true, BodyBytesMax = BodyBytesMax, Primary = primary, Replicated = data };

    private static ApiRoute Internal(string path, ApiOperation operation) => new(path, operation) { IsInternal = true, NeedsAcls = true };

    private ValueTask<ApiResponse> ResolveAtPrimaryAsync(string secret, CancellationToken cancellationToken) => _server.SendToPrimary(
        new ApiRequest { Method = "GET", Path = AclSystemEndpoints.GrantsPath, Token = secret, Source = _server.Source },
        cancellationToken);
}
