using System.Text.Json;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;
using K8sConsul.TemplateRunner.Engine;
using K8sConsul.TemplateRunner.Language;
using K8sConsul.TemplateRunner.Secrets;
using K8sConsul.TemplateRunner.Tests.Language;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class VaultFunctionsTests
{
    private const string Password = "hunter2";

    private static readonly KnownData Known = new()
    {
        ["vault.read(db)"] = Secret("1", $$"""{"password":"{{Password}}","pin":73519}"""),
    };

    [Theory]
    [InlineData("{{ parseInt .password }}")]
    [InlineData("{{ .password | toUpper | parseBool }}")]
    [InlineData("{{ sprig_fail .password }}")]
    [InlineData("{{ range .password }}{{ end }}")]
    [InlineData("{{ range $i, $v := .pin }}{{ end }}")]
    [InlineData("""{{ executeTemplate .password }}""")]
    [InlineData("""{{ secret "other" .password }}""")]
    [InlineData("""{{ service (printf "a|%s" .password) }}""")]
    public void No_error_quotes_a_secret(string action)
    {
        string error = Render("""{{ with (secret "db").Data }}""" + action + "{{ end }}").Error;

        Assert.StartsWith("template: :1:", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, error, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("73519", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{{ key .password }}")]
    [InlineData("{{ .password | toUpper | keyExists }}")]
    [InlineData("""{{ keyOrDefault (print "a@" .password) "b" }}""")]
    [InlineData("{{ tree .password }}")]
    [InlineData("""{{ service .password "any" }}""")]
    [InlineData("""{{ connect (print .password ".web") }}""")]
    [InlineData("""{{ services (print "@" .password) }}""")]
    [InlineData("""{{ nodes "~" .password }}""")]
    [InlineData("{{ node .password }}")]
    [InlineData("{{ caLeaf .password }}")]
    [InlineData("{{ file .password }}")]
    [InlineData("{{ secret .password }}")]
    [InlineData("""{{ secret .password "a=b" }}""")]
    [InlineData("{{ secrets .password }}")]
    [InlineData("{{ pkiCert .password }}")]
    public void A_name_from_a_secret_is_neither_printed_nor_shared(string action)
    {
        Dependency named = Assert.Single(Render("""{{ with (secret "db").Data }}""" + action + "{{ end }}").Missing);

        Assert.Matches(@"^[a-z.]+\(hidden [0-9a-f]{16}\)$", named.ToString());
        Assert.False(named.IsShareable);
    }

    [Theory]
    [InlineData("""{{ secret "db" }}{{ key "a" }}""")]
    [InlineData("""{{ secret "db" }}{{ key `a` }}""")]
    [InlineData("""{{ secret "db" }}{{ service "web" "any" }}""")]
    [InlineData("""{{ secret "db" }}{{ services }}""")]
    [InlineData("""{{ key (toLower "A") }}{{ secret "db" }}""")]
    public void A_literal_name_and_a_name_before_the_first_secret_are_shared(string template) =>
        Assert.True(Assert.Single(Render(template).Missing).IsShareable);

    [Fact]
    public void A_hidden_call_shares_its_response_with_an_equal_call_only_if_it_goes_to_Vault()
    {
        const string Calls = """{{ secret (toLower "A") }}{{ key (toLower "A") }}""";
        Dependency[] open = [.. Render("""{{ key "a" }}{{ secret "a" }}""").Missing];
        IReadOnlyCollection<Dependency> hidden = Render("""{{ secret "db" }}""" + Calls).Missing;

        Assert.Equal(["vault.read(a)"], open.Intersect(hidden).Select(static dependency => dependency.ToString()));
    }

    [Fact]
    public void A_failed_write_to_a_file_does_not_quote_a_path_from_a_secret()
    {
        // A folder is in the way of the file.
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder.Path("key-" + Password));
        string prefix = folder.Path("key-");

        string error = Render($$$"""{{ writeToFile (print "{{{prefix}}}" (secret "db").Data.password) "" "" "0600" "a" }}""").Error;

        Assert.StartsWith("writeToFile: cannot write the file", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Equal_writes_are_one_dependency_that_is_not_shared_and_prints_no_value()
    {
        Dependency first = Render("""{{ secret "/a/" "x=hunter2" "y=2" }}""").Used.Single();

        Assert.Equal(first, Render("""{{ secret "a" "y = 2" "" "x=hunter2" }}""").Used.Single());
        Assert.NotEqual(first, Render("""{{ secret "a" "x=hunter3" "y=2" }}""").Used.Single());
        Assert.Matches(@"^vault\.write\(a -> [0-9a-f]{16}\)$", first.ToString());
        Assert.False(first.IsShareable);
    }

    [Theory]
    [InlineData("""{{ secret "a" (printf "x=%s" (key "absent")) }}""", "kv.block(absent)")]
    [InlineData("""{{ pkiCert "a" (printf "common_name=%s" (key "absent")) }}""", "kv.block(absent)")]
    [InlineData("""{{ (secret "later").Data.x | toUpper }}""", "vault.read(later)")]
    public void Missing_data_causes_neither_a_write_nor_an_error(string template, string awaited)
    {
        RenderOutcome outcome = Render(template);
        Assert.Empty(outcome.Error);
        Assert.Equal((awaited, awaited), (outcome.Used.Single().ToString(), outcome.Missing.Single().ToString()));
    }

    [Theory]
    [InlineData("""eq .pin "73519" """, true)]
    [InlineData("""eq "1" .pin "73519" """, false)]
    [InlineData("""ne .pin "073519" """, true)]
    [InlineData("""eq .password .pin""", false)]
    [InlineData("""lt .pin "8" """, true)]
    [InlineData("""ge .pin "73519" """, true)]
    [InlineData("""eq .pin 73519""", true)]
    [InlineData("""lt .pin 8""", false)]
    public void A_number_is_compared_as_text_with_a_string_and_as_a_number_with_a_number(string comparison, bool holds)
    {
        RenderOutcome outcome = Render("""{{ with (secret "db").Data }}{{ """ + comparison + " }}{{ end }}");

        Assert.Equal((string.Empty, holds ? "true" : "false"), (outcome.Error, outcome.Text));
    }

    [Fact]
    public void The_files_of_a_certificate_are_known_before_it_is_and_nothing_is_written_run_or_asked_for()
    {
        using var folder = new TempFolder();
        string key = folder.Path("key");

        RenderOutcome outcome = Render($$$"""
            {{ with pkiCert "pki/issue/web" "common_name=web" }}{{ plugin "{{{folder.Path("absent")}}}" }}{{ key "a" }}
            {{ if .Key }}{{ .Key | writeToFile "{{{key}}}" "" "" "0600" }}{{ end }}
            {{ range .CAChain }}{{ . | writeToFile (print "{{{key}}}" ".ca") "" "" "0600" "append" }}{{ end }}{{ end }}
            """);

        Assert.Equal([(key, false), (key + ".ca", true)], outcome.CertificateTargets!.Files.Select(file => (file.Path, file.IsHidden)));
        Assert.Equal(DependencyKind.VaultCertificate, Assert.Single(outcome.Used).Kind);
        Assert.False(File.Exists(key));
    }

    [Theory]
    [InlineData("server", "client", true)]
    [InlineData("client", "server", false)]
    [InlineData("server", "server", false)]
    public void A_call_reuses_no_certificate_that_may_be_another_call_s(string fileOfFirst, string fileOfSecond, bool firstReuses)
    {
        using var authority = new TestAuthority();
        authority.Issue("web").Dispose();
        string[] parts = ["web.pem", "web-key.pem"];
        File.WriteAllLines(authority.PathOf("server"), parts.Select(part => File.ReadAllText(authority.PathOf(part))));
        string[] names = ["common_name=web", "alt_names=localhost", "ip_sans=127.0.0.1"];
        string template = Call("one/issue/web", fileOfFirst) + Call("two/issue/web", fileOfSecond);
        CertificateTargets targets = Render(template).CertificateTargets!;
        var files = new RenderedCertificates([new(template, authority.PathOf("absent")) { Targets = () => targets }]);

        Assert.Equal(firstReuses, Reuses("one/issue/web"));
        Assert.Equal(fileOfFirst == "client", Reuses("two/issue/web"));

        bool Reuses(string path) => files.Find(VaultDependencies.TryCreate(DependencyKind.VaultCertificate, path, names)!) is not null;

        string Call(string path, string file) => $$$"""
            {{ with pkiCert "{{{path}}}" "{{{string.Join("\" \"", names)}}}" }}
            {{ print .Cert .Key | writeToFile "{{{authority.PathOf(file)}}}" "" "" "0600" "append" }}{{ end }}
            """;
    }

    [Theory]
    [InlineData("""{{ with pkiCert "pki/issue/web" (print "common_name=" (plugin "echo" "web")) }}{{ .Cert }}{{ end }}""")]
    [InlineData("""{{ with pkiCert "pki/issue/web" "common_name=web" }}{{ .Cert }}{{ index .CAChain 1 }}{{ end }}""")]
    public void A_call_keeps_its_destination_if_the_trial_skips_a_program_or_fails(string template)
    {
        RenderOutcome outcome = Render(template);

        Assert.True(Assert.Single(outcome.CertificateTargets!.InText).MayBe(Assert.Single(outcome.Used)));
    }

    [Fact]
    public void An_empty_path_asks_for_nothing()
    {
        RenderOutcome outcome = Render("""{{ if or secret (secret "") (secrets "/") (pkiCert "" "a=b") }}some{{ else }}none{{ end }}""");
        Assert.Equal(("none", 0), (outcome.Text, outcome.Used.Count));
    }

    [Fact]
    public void Another_request_ID_is_no_change()
    {
        Assert.Equal(DataCodec.DigestOf(Secret("1", """{"a":1}""")), DataCodec.DigestOf(Secret("2", """{"a":1}""")));
        Assert.NotEqual(DataCodec.DigestOf(Secret("1", """{"a":1}""")), DataCodec.DigestOf(Secret("1", """{"a":2}""")));
    }

    private static VaultSecretData Secret(string requestId, string data) =>
        new(JsonElement.Parse($$"""{"request_id":"{{requestId}}","data":{{data}}}"""));

    private static RenderOutcome Render(string template) => new GoTemplateEngine(TestHost.Sample)
        .Parse(new TemplateSource { Text = template, HasVault = true })
        .Render(Known, TestContext.Current.CancellationToken);
}
