using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Context;

/// <summary>Gives connections and pools, which outlive a snapshot, the current one of their service.</summary>
internal sealed class ServiceContext(ProxyRuntime runtime, ProxySnapshot first, JobBoard jobs)
{
    private volatile ProxySnapshot _snapshot = first;
    private volatile JwtVerifiers _jwt = JwtVerifiers.None;

    public ProxyRuntime Runtime => runtime;

    public RateCounters Rates { get; } = new(runtime.Time);

    public CallCounters Calls { get; } = new(jobs, first.Config.Service);

    public EjectionReports Ejections { get; } = new(jobs);

    public ProxyConfig Config => _snapshot.Config;

    /// <exception cref="ConnectException">The proxy is an API gateway that has no certificate of the mesh yet.</exception>
    public Credentials Credentials => _snapshot.Credentials ?? throw new ConnectException("the agent has not sent a certificate yet");

    /// <inheritdoc cref="ProxySnapshot.Links"/>
    public LinkResources Links => _snapshot.Links;

    /// <inheritdoc cref="ProxySnapshot.WhyNoInstance(Split)"/>
    public NoInstanceReason? WhyNoInstance(Split split) => _snapshot.WhyNoInstance(split);

    /// <inheritdoc cref="ProxySnapshot.NameOf"/>
    public string NameOf(InstanceQuery query) => _snapshot.NameOf(query);

    /// <summary>Replaced before the listeners get a new configuration.</summary>
    public JwtVerifiers Jwt
    {
        get => _jwt;
        set => _jwt = value;
    }

    public void Demand(InstanceQuery query) => _snapshot.Demand?.Invoke(query);

    public void Update(ProxySnapshot snapshot) => _snapshot = snapshot;
}
