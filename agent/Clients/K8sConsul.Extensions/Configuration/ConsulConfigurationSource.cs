using K8sConsul.Extensions.Agent;
using Microsoft.Extensions.Configuration;

namespace K8sConsul.Extensions.Configuration;

/// <summary>A folder of keys, or one key with a JSON document, as a source of configuration.</summary>
public sealed class ConsulConfigurationSource : IConfigurationSource
{
    internal ConsulConfigurationSource(string key, bool isJson)
    {
        KeyNames.Check(key);
        Key = isJson || key.EndsWith('/') ? key : key + "/";
        IsJson = isJson;
    }

    /// <summary>The key of the JSON document, or the prefix with its final slash.</summary>
    public string Key { get; }

    /// <summary>How the agent is reached. Configuration is built before the application's services, so it has its own options.</summary>
    public ConsulOptions Agent { get; } = new();

    /// <summary>
    /// Whether the application may start without these settings, because the agent is away or there is no such key.
    /// By default, loading the configuration then throws an <see cref="InvalidOperationException"/>.
    /// </summary>
    /// <remarks>A source that is not optional also keeps its settings when Consul comes back without its data.</remarks>
    public bool Optional { get; set; }

    /// <summary>Whether changed and deleted keys take effect in the running application. Default: true.</summary>
    public bool ReloadOnChange { get; set; } = true;

    /// <summary>
    /// Reports a failed read, a key that the token may no longer read, lost data, or an invalid value, after which the last valid settings
    /// stay. It is called once for each outage, and must not throw. By default it writes a line to standard error, because configuration
    /// has no logger.
    /// </summary>
    public Action<Exception> OnError { get; set; } = static failure => Console.Error.WriteLine(failure.Message);

    internal bool IsJson { get; }

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder) =>
        new ConsulConfigurationProvider(this, new AgentConnection(Agent, TimeProvider.System));
}
