using K8sConsul.Acl;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Reporting;
using K8sConsul.Api;
using K8sConsul.Dns;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>Requests that keep failing give a notice with their cause, within bounds and within the rights of the reader.</summary>
public sealed class FailingCallersTests
{
    private const string Denial = "Permission denied: token with AccessorID 'a' lacks permission 'key:read' on \"shop/db\"";

    private readonly FakeTimeProvider _time = new();
    private readonly JobBoard _board;

    public FailingCallersTests() => _board = new JobBoard(_time);

    [Theory]
    [InlineData("GET", "/v1/kv/", 403, Denial, "status 403: " + Denial)]
    [InlineData("PUT", "/v1/kv/", 413, "too large", "status 413: too large")]
    [InlineData("PUT", "/v1/session/renew/", 404, "secret", "status 404: what the request names does not exist")]
    [InlineData("PUT", "/v1/agent/service/register", 400, "secret", "status 400: the request is not valid")]
    [InlineData("GET", "/v1/health/service/", 200, "[]", "/v1/health/service/db from 10.0.0.9: no instance matches")]
    [InlineData("GET", "/v1/health/service/", 200, "[{}]", null)]
    [InlineData("GET", "/v1/catalog/nodes", 200, "[]", null)]
    [InlineData("GET", "/v1/kv/", 404, "", null)]
    [InlineData("GET", "/v1/kv/", 500, "No cluster leader", null)]
    [InlineData("GET", "/v1/operator/findings", 403, Denial, null)]
    public void A_repeated_request_is_reported_if_it_fails(string method, string route, int status, string body, string? error)
    {
        Repeat(method, route, status, body);

        string? reported = _board.Read().Jobs.SingleOrDefault()?.Error;

        Assert.Equal(error, reported?[..(error?.Length ?? 0)]);
    }

    [Fact]
    public void A_readiness_probe_that_may_read_no_service_is_not_reported()
    {
        Repeat("GET", "/v1/catalog/service/", 200, "[]", query: "ready");

        Assert.Empty(_board.Read().Jobs);
    }

    [Theory]
    [InlineData(100, 0, false)]
    [InlineData(4, 10, false)]
    [InlineData(10, 41, false)]
    [InlineData(5, 4, true)]
    [InlineData(5, 30, true)]
    public void Only_a_lasting_run_is_reported(int count, int pauseSeconds, bool isReported)
    {
        var failures = new RepeatedFailures(JobKinds.EmptyLookups, _board, _time);
        for (int i = 0; i < count; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(pauseSeconds));
            failures.Note("db", "db", "no such service");
        }

        Assert.Equal(isReported, _board.Read().Jobs.Count > 0);
    }

    [Fact]
    public void Many_different_requests_hide_no_repeated_one_and_few_are_reported()
    {
        var failures = new RepeatedFailures(JobKinds.EmptyLookups, _board, _time);
        for (int second = 0; second < 30; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            for (int i = 0; i < 10; i++)
            {
                failures.Note($"db{i}", $"db{i}", "no such service");
                failures.Note("rare", $"{second}-{i}", "no such service");
            }
        }

        Assert.Equal(["db0", "db1", "db2", "db3"], _board.Read().Jobs.Select(job => job.Subject).Order());
    }

    [Fact]
    public void A_flood_is_sampled()
    {
        var failures = new RepeatedFailures(JobKinds.EmptyLookups, _board, _time);

        Assert.Equal(50, Enumerable.Range(0, 1000).Count(_ => failures.TryAdmit()));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(failures.TryAdmit());
    }

    [Theory]
    [InlineData(403, null, true)]
    [InlineData(403, AclResource.Key, false)]
    [InlineData(403, AclResource.Acl, false)]
    [InlineData(403, AclResource.Agent, false)]
    [InlineData(200, AclResource.Key, true)]
    [InlineData(200, AclResource.Service, false)]
    public void The_details_need_the_right_to_read_all_that_they_may_name(int status, AclResource? lacking, bool isShown)
    {
        Repeat("GET", "/v1/health/service/", status, status == 200 ? "[]" : Denial);
        IEnumerable<AclRule> rules = Enum.GetValues<AclResource>()
            .Where(resource => resource != lacking)
            .Select(resource => AclRule.All(resource, AclAccess.Read));
        var evidence = new Evidence([new NodeEvidence("a", [new PartReport(PartReport.Agent) { Jobs = _board.Read().Jobs }])], null);

        PartFinding found = Assert.Single(FindingRules.Assess(evidence, Authorizer.Compile(rules, allowsByDefault: false, "r")).Findings);

        Assert.Equal((false, isShown, isShown), (found.Degrades, found.Cases[0].Error.Length > 0, found.Cases[0].Subject.Length > 0));
    }

    [Theory]
    [InlineData("primary.api.service", false, "no instance of api has the tag primary")]
    [InlineData("primary.api.service", true, "no instance that matches is healthy")]
    [InlineData("api.service", false, "no such service")]
    [InlineData("api.connect", false, "no instance is in the service mesh")]
    [InlineData("api.ingress", false, "no ingress gateway exposes the service")]
    [InlineData("db.node", false, null)]
    [InlineData("api.service.consul.service", false, null)]
    [InlineData("www.example.org.node", false, null)]
    [InlineData("wpad", false, null)]
    public void NXDOMAIN_is_explained_unless_it_comes_from_a_search_domain(string name, bool hasInstances, string? reason)
    {
        ResolvedAnswer answer = hasInstances ? ResolvedAnswer.NoHealthyInstance : ResolvedAnswer.NoSuchService;

        Assert.Equal(reason, MissingNames.Explain(QuestionTarget.Parse(name.Split('.'), RRType.A), answer));
    }

    private void Repeat(string method, string route, int status, string body, string query = "")
    {
        var callers = new FailingCallers(_board, _time);
        for (int i = 0; i < 10; i++)
        {
            using ApiResponse response = ApiResponse.Text(status, body);
            callers.Count(method, route, "db", query, "10.0.0.9", response);
            _time.Advance(TimeSpan.FromSeconds(3));
        }
    }
}
