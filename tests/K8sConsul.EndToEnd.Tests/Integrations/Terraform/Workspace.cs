using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations.Terraform;

/// <summary>A folder with some of the configuration files beside this class, in which OpenTofu runs the real provider.</summary>
internal sealed class Workspace : IDisposable
{
    private readonly Dictionary<string, string> _environment = [];
    private readonly Shell _shell;

    public Workspace()
    {
        string tofu = Testbed.Program("tofu");
        _shell = new Shell(AgentProcess.Program, _environment);
        _shell.Provide("tofu", tofu);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _environment["HOME"] = _shell.Directory;
        _environment["TF_CLI_CONFIG_FILE"] = "/dev/null";
        _environment["TF_CLI_ARGS"] = "-no-color";
        _environment["TF_CLI_ARGS_apply"] = _environment["TF_CLI_ARGS_plan"] = "-concise -compact-warnings";
        _environment["TF_INPUT"] = "0";
        _environment["CONSUL_HTTP_TOKEN"] = SecuredDatacenter.ManagementToken;
        Set("revision", "1");
        Set("ca_key", key.ExportECPrivateKeyPem());
        Set("jwt_key", key.ExportSubjectPublicKeyInfoPem());

        // Consul 1.8.7 allows a lifetime of at most a day.
        DateTimeOffset expires = DateTimeOffset.UtcNow.AddHours(12).ToOffset(TimeSpan.FromHours(-3.5));
        Set("expires", expires.ToString("yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture));
    }

    /// <summary>For the data of agents.</summary>
    public string Directory => _shell.Directory;

    public void Set(string variable, string value) => _environment["TF_VAR_" + variable] = value;

    /// <summary>Chooses the agent of the provider and of <c>consul</c>.</summary>
    public void Use(int httpPort) => _environment["CONSUL_HTTP_ADDR"] = $"127.0.0.1:{httpPort}";

    /// <summary>The provider comes from the test bed, so nothing is downloaded.</summary>
    public Task InitAsync(params string[] files)
    {
        foreach (string file in files)
        {
            File.Copy(Path.Combine(AppContext.BaseDirectory, "Integrations", "Terraform", file), Path.Combine(Directory, file));
        }

        return RunAsync($"tofu init -plugin-dir={Path.Combine(Testbed.Folder, "conda", "tofu", "plugins")}");
    }

    /// <summary>Runs a command that must succeed.</summary>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await _shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, $"{command}\n{result.Output}{result.Error}");
        return result.Output;
    }

    public async Task<JsonNode> JsonAsync(string command) => JsonNode.Parse(await RunAsync(command))!;

    public Task ApplyAsync() => RunAsync("tofu apply -auto-approve");

    /// <summary>The exit code of a plan with changes is 2.</summary>
    public Task AssertPlanIsEmptyAsync() => RunAsync("tofu plan -detailed-exitcode");

    /// <returns>The address and the actions of each resource that would change.</returns>
    public async Task<IEnumerable<string>> PlanAsync()
    {
        JsonNode plan = await JsonAsync("tofu plan -out=changes.plan >&2 && tofu show -json changes.plan");
        return from resource in plan["resource_changes"]!.AsArray()
               let actions = string.Join('+', resource!["change"]!["actions"]!.AsArray().GetValues<string>())
               where actions != "no-op"
               select $"{resource["address"]} {actions}";
    }

    /// <summary>Forgets the resources that the output <c>imports</c> lists, and imports them again. It changes nothing in Consul.</summary>
    public async Task ImportAgainAsync()
    {
        var ids = JsonSerializer.Deserialize<Dictionary<string, string>>(await RunAsync("tofu output -json imports"))!;
        await RunAsync("tofu state rm " + string.Join(' ', ids.Keys));
        await File.WriteAllLinesAsync(
            Path.Combine(Directory, "imports.tf"), ids.Select(pair => $"import {{\n  to = {pair.Key}\n  id = \"{pair.Value}\"\n}}"));
        string plan = await RunAsync("tofu plan -out=imports.plan");
        Assert.True(plan.Contains($"{ids.Count} to import, 0 to add, 0 to change, 0 to destroy", StringComparison.Ordinal), plan);
        await RunAsync("tofu apply imports.plan && rm imports.tf");
    }

    public void Dispose() => _shell.Dispose();
}
