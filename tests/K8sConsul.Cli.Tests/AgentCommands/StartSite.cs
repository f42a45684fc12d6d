using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Cli.Tests.AgentCommands;

/// <summary>A new folder with one configuration, on which <c>consul agent</c> can be run.</summary>
internal sealed class StartSite : IDisposable
{
    /// <summary>Those that the usual configuration needs, and one that nothing listens on.</summary>
    private static readonly string[] _portNames = ["$HTTP", "$DNS", "$RPC", "$LAN", "$WAN", "$UNUSED"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("start-");
    private readonly Socket _manager = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly Dictionary<string, string> _environment = new(StringComparer.Ordinal);
    private readonly int[] _ports;

    /// <param name="ports">From <see cref="TakePorts"/>. Sites that follow each other can share them.</param>
    public StartSite(bool isServer, IEnumerable<GeneratedSetting> settings, int[] ports)
    {
        _ports = ports;
        _environment["NOTIFY_SOCKET"] = Path.Combine(_folder.FullName, "manager");
        _manager.Bind(new UnixDomainSocketEndPoint(_environment["NOTIFY_SOCKET"]));
        File.WriteAllText(Path.Combine(_folder.FullName, "file"), "text");
        _folder.CreateSubdirectory("config");
        string role = isServer ? "true" : "false";
        Write(0, $$"""
            {
              "server": {{role}}, "bootstrap": {{role}}, "node_name": "n1", "data_dir": "$DIR/data", "bind_addr": "127.0.0.1",
              "ports": {"http": $HTTP, "dns": $DNS, "server": $RPC, "serf_lan": $LAN, "serf_wan": $WAN},
              "leave_on_terminate": false, "syslog_facility": "none"
            }
            """);
        foreach ((int index, GeneratedSetting setting) in settings.Index())
        {
            if (setting.IsVariable)
            {
                _environment[setting.Key] = setting.Value;
                continue;
            }

            string[] names = setting.Key.Split(GeneratedSettings.Separator);
            Write(index + 1, names.Reverse().Aggregate(setting.Value, static (value, name) => $$"""{"{{name}}": {{value}} }"""));
        }
    }

    public Uri UsualHttpAddress => new($"http://{new IPEndPoint(IPAddress.Loopback, _ports[0])}");

    /// <summary>The paths of everything in the folder.</summary>
    public string[] Content => [.. Directory.GetFileSystemEntries(_folder.FullName, "*", SearchOption.AllDirectories).Order()];

    public static int[] TakePorts() => Ports.Take(_portNames.Length);

    public InProcessAgent Run(params string[] flags) =>
        new(["-config-dir", Path.Combine(_folder.FullName, "config"), .. flags], _environment.GetValueOrDefault);

    /// <returns>Whether the agent has told its service manager that it is ready, before it exited.</returns>
    public async Task<bool> StartsAsync(InProcessAgent agent)
    {
        using var waiting = new CancellationTokenSource();
        byte[] message = new byte[100];
        Task<int> told = _manager.ReceiveAsync(message, waiting.Token).AsTask();
        Task first = await Task.WhenAny(told, agent.Exited).WaitAsync(InProcessAgent.StartTimeout);
        await waiting.CancelAsync();
        return first == told && Encoding.UTF8.GetString(message, 0, await told) == "READY=1";
    }

    public void Dispose()
    {
        _manager.Dispose();
        _folder.Delete(recursive: true);
    }

    private void Write(int number, string json)
    {
        json = json.Replace("$DIR", _folder.FullName);
        if (json.Contains("$FREE", StringComparison.Ordinal))
        {
            json = json.Replace("$FREE", Ports.Take().ToString(CultureInfo.InvariantCulture));
        }

        foreach ((string name, int port) in _portNames.Zip(_ports))
        {
            json = json.Replace(name, port.ToString(CultureInfo.InvariantCulture));
        }

        File.WriteAllText(Path.Combine(_folder.FullName, "config", $"{number:D3}.json"), json);
    }
}
