using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership.AutoJoin.Aws;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin.Aws;

/// <summary>An environment and the responses of AWS, in memory. No request reaches a socket.</summary>
internal sealed class ScriptedAws : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("k8sconsul-aws-");

    public ScriptedAws()
    {
        Variables["HOME"] = _home.FullName;
        Host = new AwsHost(name => Variables.GetValueOrDefault(name), SendAsync, new ManualTime());
    }

    public AwsHost Host { get; }

    public Dictionary<string, string> Variables { get; } = new()
    {
        ["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:1",
        ["AWS_ENDPOINT_URL_EC2"] = "http://127.0.0.1:2/ec2",
        ["AWS_ENDPOINT_URL_STS"] = "http://127.0.0.1:2/sts",
    };

    /// <summary>The bodies by path. Any other path gets a 404.</summary>
    public Dictionary<string, string> Documents { get; } = new()
    {
        ["/latest/api/token"] = "imds-token",
        ["/latest/dynamic/instance-identity/document"] = """{"region": "eu-west-1", "billingProducts": null}""",
        ["/latest/meta-data/iam/security-credentials/"] = "consul\n",
        ["/latest/meta-data/iam/security-credentials/consul"] = Role("INSTANCE"),
    };

    /// <summary>Gets the number of earlier requests to EC2.</summary>
    public Func<int, (int Status, string Body)> Ec2 { get; set; } = static _ => (200, Page(string.Empty));

    public List<(OutsideRequest Request, OutsideOptions Options)> Sent { get; } = [];

    public IEnumerable<OutsideRequest> Ec2Requests => Sent.Select(static sent => sent.Request).Where(IsForEc2);

    /// <summary>The key ID, the date and the region with which the last request was signed.</summary>
    public string[] Scope => Header(Ec2Requests.Last(), "Authorization").Split('=')[1].Split('/');

    public static string Header(OutsideRequest request, string name) =>
        request.Headers.FirstOrDefault(header => header.Name == name).Value ?? string.Empty;

    public static string Role(string id) => $$"""{"AccessKeyId": "{{id}}", "SecretAccessKey": "role-secret", "Token": "role-token"}""";

    public static string Page(string nextToken, params string[] instances) => $"""
        <?xml version="1.0" encoding="UTF-8"?>
        <DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">
          <reservationSet>
            <item><groupSet/><instancesSet>{string.Concat(instances.Select(static it => $"<item>{it}</item>"))}</instancesSet></item>
          </reservationSet>
          <nextToken>{nextToken}</nextToken>
        </DescribeInstancesResponse>
        """;

    /// <returns>The path of the file, which is below the home folder.</returns>
    public string Write(string name, string text)
    {
        string path = Path.Combine(_home.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    /// <param name="assignments"><c>NAME=value</c>, separated by spaces.</param>
    public void Set(string assignments)
    {
        foreach (string[] pair in assignments.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static it => it.Split('=', 2)))
        {
            Variables[pair[0]] = pair[1];
        }
    }

    public Task<IReadOnlyList<string>> FindAsync(string more = "")
    {
        Assert.Null(ProviderArguments.Parse("provider=aws tag_key=consul tag_value=server " + more, out var arguments));
        Assert.Null(AwsArguments.FindError(arguments));
        return new Ec2Query(new AwsArguments(arguments), Host).FindAsync(CancellationToken.None);
    }

    public async Task<string> FailureAsync(string more = "") =>
        (await Assert.ThrowsAsync<K8sConsul.Agent.Membership.AutoJoin.DiscoveryException>(() => FindAsync(more))).Message;

    public void Dispose() => _home.Delete(recursive: true);

    private static bool IsForEc2(OutsideRequest request) => request.Url.AbsolutePath == "/ec2";

    private Task<OutsideResponse> SendAsync(OutsideRequest request, OutsideOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Assert.True(request.Url.IsLoopback, request.Url.Host);
        int status = Documents.TryGetValue(request.Url.AbsolutePath, out string? body) ? 200 : 404;
        if (IsForEc2(request))
        {
            (status, body) = Ec2(Ec2Requests.Count());
        }

        Sent.Add((request, options));
        return Task.FromResult(new OutsideResponse(status, Encoding.UTF8.GetBytes(body ?? string.Empty)));
    }
}
