using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Configuration;

public sealed class ConfigWatcherTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_change_is_reported_once_when_it_has_settled()
    {
        MountSecret("first");
        File.CreateSymbolicLink(PathOf("tls.crt"), "..data/tls.crt");
        var inputs = new ConfigInputs { DevMode = true, Paths = [_folder], HclFragments = [$"cert_file = \"{PathOf("tls.crt")}\""] };
        TlsConfig tls = new ConfigLoader(FakeHost.Usual()).Load(inputs).Config!.Tls;
        var watcher = new ConfigWatcher(inputs, tls);

        File.WriteAllText(PathOf("notes.txt"), "not configuration");
        Assert.Equal([false, false, false], Poll());
        File.WriteAllText(PathOf("a.hcl"), "ui = true");
        Assert.Equal([false, true, false], Poll());
        File.Delete(PathOf("a.hcl"));
        Assert.Equal([false, true, false], Poll());
        MountSecret("renewed");
        Assert.Equal([false, true, false], Poll());

        bool[] Poll() => [watcher.Poll(tls), watcher.Poll(tls), watcher.Poll(tls)];
    }

    /// <summary>In the layout of the kubelet.</summary>
    private void MountSecret(string version)
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(PathOf(version)).FullName, "tls.crt"), version);
        File.Delete(PathOf("..data"));
        Directory.CreateSymbolicLink(PathOf("..data"), version);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);
}
