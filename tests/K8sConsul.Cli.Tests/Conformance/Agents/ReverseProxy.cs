using System.Globalization;
using System.Net.Sockets;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests.Agents;

/// <summary>A real nginx or haproxy in front of an agent, with all settings of HTTP at their defaults.</summary>
internal sealed class ReverseProxy : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-front-").FullName;
    private BackgroundProcess? _process;

    public int Port { get; } = Ports.Take();

    /// <summary>A proxy has its own headers for itself and its connection, and haproxy writes all names in lower case.</summary>
    public static WireAnswer WithoutItsHeaders(WireAnswer answer) => answer with
    {
        Headers =
        [
            .. from header in answer.Headers
               let name = CultureInfo.InvariantCulture.TextInfo.ToTitleCase(header.Key)
               where name is not ("Server" or "Connection")
               select KeyValuePair.Create(name, header.Value),
        ],
    };

    public async Task StartAsync(string name, int agentPort)
    {
        string file = Path.Combine(_folder, "config");
        await File.WriteAllTextAsync(file, name == "nginx" ? NginxConfig(agentPort) : HaproxyConfig(agentPort));
        _process = new BackgroundProcess(Testbed.Program(name), name == "nginx" ? ["-c", file] : ["-db", "-f", file]);
        await _process.WaitUntilAsync($"{name} listens", IsListeningAsync);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private string NginxConfig(int agentPort)
    {
        string[] kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        return $$"""
            daemon off; master_process off; error_log stderr; pid {{_folder}}/pid;
            events {}
            http {
              access_log off; {{string.Concat(kinds.Select(kind => $"{kind}_temp_path {_folder};"))}}
              server { listen 127.0.0.1:{{Port}}; location / { proxy_pass http://127.0.0.1:{{agentPort}}; } }
            }
            """;
    }

    private string HaproxyConfig(int agentPort) => $"""
        global
         maxconn 100
        listen front
         mode http
         timeout connect 1m
         timeout client 2m
         timeout server 2m
         bind 127.0.0.1:{Port}
         server agent 127.0.0.1:{agentPort}

        """;

    private async Task<bool> IsListeningAsync()
    {
        try
        {
            using var probe = new TcpClient();
            await probe.ConnectAsync("127.0.0.1", Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
