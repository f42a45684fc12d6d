using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Templates;

/// <summary><c>vault agent</c> contains the real consul-template. Both programs render the same templates.</summary>
[FullTier(Part.Integrations)]
public sealed class VaultAgentComparisonTests(VaultFixture peers) : IClassFixture<VaultFixture>
{
    private static readonly string[] Templates =
    [
        """{{ with secret "secret/db" }}{{ $s := .Data.data }}{{ range service "db" }}{{ $s.password }}@{{ .Address }}{{ end }}{{ end }}""",
        """{{ range service "db" }}{{ .Port }}={{ with secret (printf "secret/data/%s" .Name) }}{{ .Data.data.user }}{{ end }}{{ end }}""",
        """{{ with secret "secret/db?version=1" }}{{ .Data.data }} {{ .Data.metadata.version }} {{ .LeaseDuration }}{{ end }}""",
        """{{ with secret "secret/metadata/db" }}{{ .Data.current_version }} {{ .Renewable }} {{ .Auth | toJSON }}{{ end }}""",
        """{{ with secret (printf "/old/%s/" (key "name")) }}{{ .Data }} {{ .LeaseDuration }} {{ .Data.absent }}{{ end }}""",
        """{{ with secret "old/web" }}{{ range $k, $v := .Data }}{{ $k }}={{ $v }};{{ end }}{{ end }}""",
        """{{ with secret "old/web" }}{{ .Data | toJSON }} {{ .Data | toJSONPretty }}{{ end }}""",
        """{{ with secret "old/web" }}{{ .Data | toYAML }}{{ end }}""",
        """{{ with secret "old/web" }}{{ .Data | toTOML }}{{ end }}""",
        """{{ with secret "old/web" }}{{ printf "%s %v %q" .Data.port .Data.ratio .Data.port }} {{ add 1 .Data.port.Int64 }}{{ end }}""",
        """{{ with secret "old/web" }}{{ index .Data "a b" | base64Encode }} {{ if .Data.on }}{{ len .Data.list }}{{ end }}{{ end }}""",
        """{{ with secret "old/web" }}{{ eq .Data.port "123456789" }} {{ lt .Data.port "2" }} {{ gt .Data.port .Data.ratio }}{{ end }}""",
        """{{ with secret "secret//team//a" }}{{ .Data.data.v }}{{ end }}""",
        """{{ secrets "secret" }} {{ secrets "secret/metadata/team" }} {{ secrets "old/" }} {{ secrets "old/none" }}""",
        """{{ range secrets "secret/team/" }}{{ . }}={{ with secret (print "secret/team/" .) }}{{ .Data.data.v }}{{ end }};{{ end }}""",
        """{{ with secret "transit/hmac/k" "input=aGVsbG8=" }}{{ .Data.hmac }} {{ key "name" }}{{ end }}""",
        """{{ with secret "auth/token/create" "policies=default" "ttl=1h" }}{{ .Auth.Policies }} {{ .Auth.LeaseDuration }}{{ end }}""",
        """{{ with secret "pki/issue/web" "common_name=a" }}{{ .Data.issuing_ca }} {{ .Data.private_key_type }}{{ end }}""",
        """{{ with pkiCert "pki/issue/web" "common_name=a" }}{{ .CA }}{{ .Data.CA }}{{ .CAChain }}{{ slice .Key 0 30 }}{{ end }}""",
        """{{ with secret "secret/written" "a=1" }}{{ .Data.destroyed }}{{ end }}""",
    ];

    [Fact]
    public async Task Both_programs_write_the_same_files()
    {
        await WriteSecretsAsync(peers.Vault);
        using var shell = new Shell(AgentProcess.Program, new(StringComparer.Ordinal) { ["CONSUL_HTTP_ADDR"] = peers.AgentAddress });
        await File.WriteAllTextAsync(Path.Combine(shell.Directory, "token"), VaultServer.RootToken);
        string vault = $$"""vault { address = "{{peers.Vault.Address}}" }""";
        string login = """exit_after_auth = true auto_auth { method { type = "token_file" config = { token_file_path = "token" } } }""";
        await File.WriteAllLinesAsync(Path.Combine(shell.Directory, "real.hcl"), [vault, login, .. Blocks("real")]);
        await File.WriteAllLinesAsync(Path.Combine(shell.Directory, "ours.hcl"), [vault, .. Blocks("ours")]);

        string[] commands = ["vault agent -config=real.hcl", "consul template -config=ours.hcl -vault-agent-token-file=token -once"];
        foreach (string command in commands)
        {
            ShellResult result = await shell.RunAsync(command);
            Assert.True(result.ExitCode == 0, result.Output + result.Error);
        }

        Assert.All(Templates, (_, at) =>
        {
            string real = File.ReadAllText(Path.Combine(shell.Directory, $"real/{at}"));
            Assert.NotEmpty(real);
            Assert.Equal(real, File.ReadAllText(Path.Combine(shell.Directory, $"ours/{at}")));
        });
    }

    private static IEnumerable<string> Blocks(string folder) => Templates.Select((text, at) =>
        $$"""template { destination = "{{folder}}/{{at}}" contents = {{JsonSerializer.Serialize(text)}} }""");

    private static async Task WriteSecretsAsync(VaultServer vault)
    {
        await vault.WriteAsync("secret/data/db", new { data = new { user = "first", password = "old" } });
        await vault.WriteAsync("secret/data/db", new { data = new { user = "app", password = "p<&>\"é" } });
        await vault.WriteAsync("secret/data/team/b", new { data = new { v = 2 } });
        await vault.WriteAsync("secret/data/team/a", new { data = new { v = "1" } });
        await vault.WriteAsync("secret/data/written", new { data = new { a = "0" } });
        await vault.WriteAsync("old/web", JsonElement.Parse(
            """{"port":123456789,"ratio":0.25,"on":true,"a b":"two\nlines","list":["w","x"],"nested":{"b":{"c":7},"d":[{"e":1}]}}"""));
        await vault.WriteAsync("transit/keys/k", new { });
    }
}
