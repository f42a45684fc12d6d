namespace K8sConsul.Tidy.Tests;

/// <summary>No decision depends on the wording of our own errors. Refusals have a code, and local errors have properties.</summary>
public sealed class ErrorTextTests
{
    private const string TheOneFile = "RefusalTexts.cs";

    /// <summary>Reports carry only the text of an error, and the diagnosis must read those of earlier releases too.</summary>
    private const string OfReports = "ErrorKinds.cs";

    private const string Raising = """
        const string Gone = "ACL not found";
        void Refuse() => throw new ApiRefusedException(403, Gone);
        void Fail() => throw ApiRefusedException.Failed($"No path to datacenter {name}");
        """;

    /// <summary>Texts that are not our errors. Most come from libraries that give us nothing else to decide on.</summary>
    private static readonly (string File, string Text)[] ForeignTexts =
    [
        ("ClientTls.cs", "frame"), // .NET's TLS
        ("TlsDialer.cs", "frame"),
        ("TlsDialer.cs", "EOF"),
        ("SigningProtocol.cs", "no application protocol"), // OpenSSL
        ("GrpcFailure.cs", "reset the stream"), // .NET's HTTP/2
        ("ApiForwarder.cs", "exceeds the maximum configured message size"), // gRPC
        ("ConnectException.cs", "connection_timeout"), // an error type of RFC 9209
        ("Application.cs", "connection_refused"),
        ("Instance.cs", "connection_refused"),
        ("Instance.cs", "connection_timeout"),
        ("Router.Requests.cs", "http_request_denied"),
        ("ErrorHints.cs", "Unexpected response code: "), // the texts of Go's client and of Go's flag parser, which scripts match
        ("FlagHint.cs", "flag provided but not defined: -"),
        ("SuccessorCheck.cs", "status unknown for quota: "), // Kubernetes' quota admission
        ("SuccessorCheck.cs", "failed calling webhook"), // Kubernetes' webhook admission
        ("KvApi.cs", "true"), // the body of a successful write
    ];

    [Fact]
    public void Only_one_file_compares_our_own_error_texts()
    {
        Dictionary<string, string> sources = Repository.Files("*.cs", "agent", "operator", "registrator")
            .ToDictionary(Repository.Relative, File.ReadAllText, StringComparer.Ordinal);
        Assert.Single(sources.Keys, path => Path.GetFileName(path) == TheOneFile);

        string[] found =
        [
            .. ErrorTextComparisons.Find(sources)
                .Where(one => Path.GetFileName(one.Path) is not (TheOneFile or OfReports))
                .Where(one => !ForeignTexts.Contains((Path.GetFileName(one.Path), one.Text)))
                .Select(one => $"{one.Path}:{one.Line}: \"{one.Text}\""),
        ];
        Assert.True(found.Length == 0, "Decide on a RefusalCode or a property of the error:\n" + string.Join('\n', found));
    }

    [Theory]
    [InlineData("""catch (ConsulException e) when (e.Message.Contains("gone", StringComparison.Ordinal))""", "gone")]
    [InlineData("""if (answer.Body.Span.SequenceEqual("gone"u8))""", "gone")]
    [InlineData("""if (failure.Message == "gone")""", "gone")]
    [InlineData("""if (failure.Message is "" or "gone")""", "gone")]
    [InlineData("""if (failure is ConsulException { StatusCode: 403, Body: "gone" })""", "gone")]
    [InlineData("""if (string.Equals(failure.Message, "gone", StringComparison.Ordinal))""", "gone")]
    [InlineData("""return failure.Message switch { "gone" => 1, _ => 0 };""", "gone")]
    [InlineData("""const string Word = "gone"; bool Is() => failure.Body.Contains(Word);""", "gone")]
    [InlineData("if (failure.Message\n    .EndsWith(\n\"gone\"))", "gone")]
    [InlineData("""if (text.StartsWith("No path to"))""", "No path to")]
    [InlineData("""case "ACL not found":""", "ACL not found")]
    [InlineData("""if (text.StartsWith(Raising.Gone, StringComparison.Ordinal))""", "ACL not found")]
    public void A_comparison_is_found(string source, string text) => Assert.Equal(("Sample.cs", 1, text), Assert.Single(FindIn(source)));

    [Theory]
    [InlineData("""if (failure.Code == RefusalCode.TokenNotFound)""")]
    [InlineData("""if (failure.Message != lastLogged)""")]
    [InlineData("""if (failure.Message == "")""")]
    [InlineData("""return new RunEnd(1, Error: "gone");""")]
    [InlineData("""if (path.StartsWith("/v1/kv/"))""")]
    [InlineData("""if (pem.Contains("PRIVATE KEY"))""")]
    [InlineData("""// failure.Message.Contains("ACL not found")""")]
    public void Other_code_is_not_found(string source) => Assert.Empty(FindIn(source));

    private static List<(string Path, int Line, string Text)> FindIn(string source) =>
        ErrorTextComparisons.Find(new Dictionary<string, string>(StringComparer.Ordinal) { ["Raising.cs"] = Raising, ["Sample.cs"] = source });
}
