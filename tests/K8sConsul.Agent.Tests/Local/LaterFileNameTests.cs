using System.Security.Cryptography;
using K8sConsul.Agent.Local.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Local;

/// <summary>Later releases of Consul name a client's files by SHA-256.</summary>
public sealed class LaterFileNameTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("later-names-").FullName;

    [Fact]
    public void Their_files_are_read_replaced_and_removed()
    {
        Write("services", """{"Service":{"ID":"web","Service":"web"}}""");
        string state = Write("checks/state", """{"CheckID":"web","Status":"warning","Expires":100}""");
        var store = new RegistrationStore(_data, TimeProvider.System, NullLogger.Instance);

        Assert.Single(store.LoadServices());
        store.RemoveService("web");
        Assert.Empty(store.LoadServices());

        store.SaveState(store.LoadState("web", DateTimeOffset.UnixEpoch)!);
        Assert.False(File.Exists(state));
        Assert.Equal("warning", store.LoadState("web", DateTimeOffset.UnixEpoch)!.Status);
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private string Write(string folder, string json)
    {
        string directory = Directory.CreateDirectory(Path.Combine(_data, folder)).FullName;
        string path = Path.Combine(directory, Convert.ToHexStringLower(SHA256.HashData("web"u8)));
        File.WriteAllText(path, json);
        return path;
    }
}
