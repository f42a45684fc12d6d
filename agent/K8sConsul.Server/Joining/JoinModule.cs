using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.State.Joining;

namespace K8sConsul.Server.Joining;

/// <summary>Join tokens, and the enrolments of the machines that used one. The exchange is <see cref="JoinListener"/>.</summary>
internal sealed class JoinModule : IServerModule<JoinModule>
{
    private const string Release = "2.5";

    /// <summary>The largest request of a machine, with room for JSON escapes.</summary>
    private const long BodyBytesMax = 128 * 1024;

    private const string NeedsSecureCluster = "it needs gossip encryption and verified TLS; JoinExchangeTests varies its fields";

    private readonly ServerContext _server;
    private readonly JoinTokenEndpoints _tokens;
    private readonly EnrolmentEndpoints _enrolments;
    private readonly JoinSweeper _sweeper;

    public JoinModule(ServerContext server, ClusterParts cluster)
    {
        _server = server;
        _tokens = new JoinTokenEndpoints(server, cluster);
        _enrolments = new EnrolmentEndpoints(server, cluster);
        _sweeper = new JoinSweeper(server, cluster);
        server.Jobs.Probe(JobKinds.JoinTokenExpiry, () => cluster.Raft.View.IsLeader ? FindExpiry() : null);
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<JoinModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Acl);
        Permission write = Permission.To(AclAccess.Write, AclResource.Acl);
        return
        [
            Route(JoinPaths.Tokens, bind.Get(ApiScope.Read, read, static m => m._tokens.ListAsync)),
            Route(JoinPaths.Token, bind.Put(ApiScope.Leader, write, static m => m._tokens.CreateAsync).WithoutExamples(NeedsSecureCluster)),
            Route(
                JoinPaths.Token + "/",
                bind.Delete(ApiScope.Leader, write, static m => m._tokens.DeleteAsync).WithoutExamples("it needs a join token")),
            Route(
                JoinPaths.Node,
                bind.Delete(ApiScope.Leader, write, static m => m._enrolments.RemoveAsync).WithoutExamples("it needs an enrolment"),
                JoinPaths.Force),
            new(
                JoinPaths.Enrol,
                bind.Post(ApiScope.Leader, Permission.Open, static m => m._enrolments.EnrolAsync).WithoutExamples("it needs a join token"))
            {
                IsInternal = true,
                NeedsAcls = true,
                IgnoresDatacenter = true,
                BodyBytesMax = BodyBytesMax,
            },
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("join token sweeper", _sweeper.RunAsync)];

    private static ApiRoute Route(string path, ApiOperation operation, params string[] parameters) =>
        new(path, operation with { Parameters = [.. parameters] })
        {
            NeedsAcls = true,
            AddedInRelease = Release,
            BodyBytesMax = BodyBytesMax,
            HasMetaOnFailure = false,
        };

    private string? FindExpiry()
    {
        DateTimeOffset now = _server.Time.GetUtcNow();
        IEnumerable<JoinTokenRecord> due = JoinTokenRules.DueForRenewal(_server.Store.Current.JoinTokens().Tokens, now);
        return due.MinBy(static token => token.ExpirationTime) is { } first
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"the join token {first.Id} for {first.Prefix}* is valid until {first.ExpirationTime.UtcDateTime:s}Z")
            : null;
    }
}
