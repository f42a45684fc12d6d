using System.IO.Compression;
using System.Xml.Linq;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>Installs the files of <c>.ci/release</c> outside the checkout, as docs/start/install.md says, and runs them.</summary>
[FullTier(Part.Packages)]
public sealed class ReleaseTests
{
    internal static string Version { get; } = typeof(ReleaseTests).Assembly.GetName().Version!.ToString(3);

    /// <summary>The name that <c>.ci/full</c> gives to the image.</summary>
    internal static string Image { get; } =
        (Environment.GetEnvironmentVariable("IMAGE_REPOSITORY") is { Length: > 0 } repository ? repository : "k8s-consul") + ":" + Version;

    internal static string Folder => File.Exists(Checkout.File("artifacts/release/SHA256SUMS"))
        ? Checkout.File("artifacts/release")
        : Testbed.Absent("no release is built: .ci/release");

    [Fact]
    public async Task Every_file_has_its_checksum()
    {
        using var shell = new Shell(AgentProcess.Program);
        string verified = await RunAsync(shell, $"cd '{Folder}' && sha256sum -c SHA256SUMS");
        Assert.Equal(
            Directory.GetFiles(Folder).Select(Path.GetFileName).Except(["SHA256SUMS"]).Select(name => name + ": OK").Order(),
            verified.TrimEnd().Split('\n').Order());
    }

    [Theory]
    [InlineData("""tar -xzf "$RELEASE"/k8s-consul_*_linux_*.tar.gz""")]
    [InlineData("""dotnet tool install --tool-path . K8sConsul --source "$RELEASE" """)]
    [InlineData("""
        tar -xzf "$RELEASE"/k8s-consul_*_portable.tar.gz
        printf '#!/bin/sh\nexec dotnet %s/consul.dll "$@"\n' "$PWD" >consul && chmod +x consul
        """)]
    public async Task An_installed_program_serves_keys_names_and_the_web_UI(string install)
    {
        Testbed.Program("dig");
        using var shell = new Shell(AgentProcess.Program, new() { ["RELEASE"] = Folder });
        await RunAsync(shell, install);
        Assert.Contains("K8sConsul " + Version, await RunAsync(shell, "./consul version"));

        await using var agent = new AgentProcess("installed", shell.Directory, "-server", "-bootstrap", "-ui");
        agent.Executable = Path.Combine(shell.Directory, "consul");
        await agent.StartWithLeaderAsync();
        string output = await RunAsync(shell, $"""
            export CONSUL_HTTP_ADDR={agent.Address}:{agent.HttpPort}
            ./consul kv put greeting hello
            ./consul services register -name=web -address=192.0.2.1
            ./consul kv get greeting
            dig +short @{agent.Address} -p {agent.DnsPort} web.service.consul
            """);
        Assert.EndsWith("hello\n192.0.2.1\n", output);
        Assert.Contains("<script", await agent.Http.GetStringAsync("/ui/"));
    }

    [Theory]
    [InlineData("""tar -xzf "$RELEASE"/k8s-consul_*_linux_*.tar.gz""", "Microsoft.NETCore.App.Runtime.")]
    [InlineData("""tar -xzf "$RELEASE"/k8s-consul_*_portable.tar.gz""", "Google.Protobuf-")]
    [InlineData("""dpkg -x "$RELEASE"/k8s-consul_*.deb . && cd usr/share/doc/k8s-consul""", "Microsoft.AspNetCore.App.Runtime.")]
    public async Task Each_component_of_the_SBOM_has_its_licence_and_the_documents_link_to_no_other_file(string unpack, string component)
    {
        Testbed.Program("jq");
        using var shell = new Shell(AgentProcess.Program, new() { ["RELEASE"] = Folder });
        string components = await RunAsync(shell, unpack + """

            for name in $(jq -r '.components[] | "\(.name)-\(.version)" | gsub("/"; "-")' sbom.cdx.json); do
              grep -qi copyright "licenses/$name"/[Ll][Ii][Cc]*
              echo "$name"
            done
            """);
        Assert.Contains(component, components);
        Assert.Contains("preact-", components);
        Assert.Contains("@codemirror-view-", components);
        Assert.DoesNotContain("Analyzer", components);
        Assert.All(
            Directory.GetFiles(shell.Directory, "*.md", SearchOption.AllDirectories),
            page => Assert.DoesNotContain("](", File.ReadAllText(page)));
    }

    [Fact]
    public async Task The_source_archive_has_the_manual_and_the_files_that_its_commands_use()
    {
        using var shell = new Shell(AgentProcess.Program, new() { ["RELEASE"] = Folder });
        string files = await RunAsync(shell, """tar -tzf "$RELEASE"/k8s-consul_*_source.tar.gz""");

        string[] expected = ["docs/README.md", "crds/examples/production.yaml", "charts/k8s-consul/Chart.yaml"];
        Assert.Superset(expected.Select(file => $"k8s-consul-{Version}/{file}").ToHashSet(), files.Split('\n').ToHashSet());
    }

    [Theory]
    [InlineData("K8sConsul.Aspire.Hosting")]
    [InlineData("K8sConsul.AspNetCore")]
    [InlineData("K8sConsul.Extensions")]
    public void A_package_for_applications_comes_with_all_of_ours_that_it_depends_on(string name) => AssertReleased(name);

    [Fact]
    public async Task Packing_the_same_programs_again_gives_the_same_files()
    {
        using var shell = new Shell(AgentProcess.Program, new() { ["RELEASE"] = Folder, ["PACKAGE"] = Checkout.File(".ci/package") });
        await RunAsync(shell, """
            umask 077
            mkdir programs out
            tar -xzf "$RELEASE"/k8s-consul_*_linux_*.tar.gz --touch --no-same-permissions -C programs
            architecture=$(dpkg --print-architecture)
            "$PACKAGE" archive programs "linux_$architecture" out
            "$PACKAGE" deb programs "$architecture" out
            for file in out/*; do cmp "$file" "$RELEASE/${file#out/}"; done
            """);
    }

    [Fact]
    public async Task The_image_has_the_licences_and_the_database_entries_of_its_system_packages()
    {
        Testbed.Program("docker");
        using var shell = new Shell(AgentProcess.Program, new() { ["RELEASE"] = Folder });
        string packages = await RunAsync(shell, $$"""
            docker run --rm --network none --entrypoint tar {{Image}} -C / -c usr/share var/lib/dpkg | tar -x
            test -s usr/share/common-licenses/GPL-2
            test -s usr/share/doc/k8s-consul/sbom.cdx.json
            for name in $(dpkg-query --admindir=var/lib/dpkg -W -f '${Package} '); do
              test -s "usr/share/doc/$name/copyright"
              jq -er --arg name "$name" '.components[].name | select(. == $name)' "$RELEASE"/k8s-consul-image_*.cdx.json
            done
            """);
        HashSet<string> expected = ["busybox-static", "ca-certificates", "curl", "iptables", "jq", "libc6", "tini", "tzdata", "util-linux"];
        Assert.Superset(expected, packages.Split('\n').ToHashSet());
    }

    internal static async Task<string> RunAsync(Shell shell, string script)
    {
        ShellResult result = await shell.RunAsync("set -e\n" + script);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }

    private static void AssertReleased(string name)
    {
        using ZipArchive package = ZipFile.OpenRead(Path.Combine(Folder, $"{name}.{Version}.nupkg"));
        Assert.Contains(package.Entries, entry => entry.Name == name + ".dll");
        Assert.Contains(package.Entries, entry => entry.Name == name + ".xml");
        using Stream manifest = package.GetEntry(name + ".nuspec")!.Open();
        IEnumerable<string> dependencies = XDocument.Load(manifest).Descendants()
            .Where(element => element.Name.LocalName == "dependency")
            .Select(element => element.Attribute("id")!.Value);
        Assert.All(dependencies.Where(id => id.StartsWith("K8sConsul.", StringComparison.Ordinal)), AssertReleased);
    }
}
