namespace K8sConsul.Proxy.Upstreams;

/// <summary>A copy of what reports show of an instance.</summary>
/// <param name="SuccessRate">Of its recent calls; null without any.</param>
/// <param name="EjectedFor">Zero while it is in service.</param>
/// <param name="Cause">Empty unless it is ejected, or fails and could not be ejected.</param>
internal sealed record InstanceState(Backend Backend, int Active, double? SuccessRate, TimeSpan EjectedFor, string Cause);
