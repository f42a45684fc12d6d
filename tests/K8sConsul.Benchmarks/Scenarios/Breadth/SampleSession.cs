using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;
using K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

namespace K8sConsul.Benchmarks.Scenarios.Breadth;

/// <summary>Sends calls to one server, checks their responses, and holds their variables.</summary>
/// <param name="variables">The predefined variables, to which the session adds those that calls keep.</param>
internal sealed partial class SampleSession(AgentProcess server, Dictionary<string, string> variables) : IDisposable
{
    private const int RandomBytes = 300_000;
    private const int QuotedChars = 200;

    private readonly BlockingHttpConnection _http = new(server.HttpPort);
    private readonly BlockingDnsClient _dns = new(server.DnsPort);

    /// <summary>Fills in the variables now. The action sends the call, and throws if the response is not the expected one.</summary>
    public Action Prepare(Call call, int repetition)
    {
        if (call is DnsCall query)
        {
            return () => Ask(query);
        }

        var request = (HttpCall)call;
        HttpCall filled = request with
        {
            Path = Fill(request.Path, repetition),
            Body = Fill(request.Body, repetition),
            Token = Fill(request.Token, repetition),
        };
        return () => Send(filled);
    }

    public void Dispose()
    {
        _http.Dispose();
        _dns.Dispose();
    }

    [GeneratedRegex("<(?<name>[a-z0-9-]+)>", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Variable();

    private string Fill(string text, int repetition) => Variable().Replace(text, match => match.Groups["name"].Value switch
    {
        "n" => repetition.ToString(CultureInfo.InvariantCulture),
        "odd" => repetition % 2 == 1 ? "true" : "false",
        "flapping" => repetition % 2 == 1 ? "critical" : "passing",
        "key" => Convert.ToBase64String(SHA256.HashData(BitConverter.GetBytes(repetition))),
        "random" => Encoding.Latin1.GetString(RandomNumberGenerator.GetBytes(RandomBytes)),
        "random-base64" => Convert.ToBase64String(RandomNumberGenerator.GetBytes(RandomBytes)),
        string name => variables[name],
    });

    private void Send(HttpCall call)
    {
        (int status, string body) = _http.Exchange(call.Method, call.Path, call.Body, call.Token);
        if (status != call.Status || !body.Contains(call.Shows, StringComparison.Ordinal) || body.AsSpan().Trim() is "false")
        {
            throw new BenchmarkException($"{call.Method} {call.Path} returned {status}: {body[..Math.Min(body.Length, QuotedChars)]}");
        }

        if (call.Keeps is (string variable, var member))
        {
            variables[variable] = member is null ? body : JsonElement.Parse(body).GetProperty(member).ToString();
        }
    }

    private void Ask(DnsCall call)
    {
        (int code, int answers) = _dns.Ask(DnsQuery.Encode(call.Name, call.Type), call.UsesTcp);
        bool isExpected = call.Exists ? code == BlockingDnsClient.NoError && answers > 0 : code == BlockingDnsClient.NameError;
        if (!isExpected)
        {
            throw new BenchmarkException($"the query for {call.Name} returned the code {code} and {answers} answers");
        }
    }
}
