using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The response of <c>/v1/operator/autopilot/configuration</c>.</summary>
/// <param name="MinQuorum">The smallest number of voters that the operator accepts; 0 if it is not set.</param>
public sealed record AutopilotSettings(long MinQuorum)
{
    public static AutopilotSettings Of(GoJsonValue json) => new(json["MinQuorum"].AsNumber());
}
