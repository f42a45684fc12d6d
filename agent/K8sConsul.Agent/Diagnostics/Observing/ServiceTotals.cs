using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>A service in the response of <c>/v1/internal/ui/catalog-overview</c>.</summary>
/// <param name="Critical">The instances with a critical check of their own or of their node. Maintenance counts as one.</param>
public sealed record ServiceTotals(string Name, long Instances, long Critical)
{
    /// <summary>All instances are in maintenance. Servers before 2.3 do not report it.</summary>
    public bool IsInMaintenance { get; init; }

    /// <summary>It is new, and has not had a healthy instance yet. Servers before 2.3 do not report it.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Whether the token may not read its name.</summary>
    public bool IsHidden => Name.Length == 0;

    public static List<ServiceTotals> ListOf(GoJsonValue json) => json["Services"].AsList(static service =>
        new ServiceTotals(service["Name"].Text, service["Total"].AsNumber(), service["Critical"].AsNumber())
        {
            IsInMaintenance = service["Maintenance"].Bool,
            IsStarting = service["Starting"].Bool,
        });
}
