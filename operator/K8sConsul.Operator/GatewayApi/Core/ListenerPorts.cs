using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.Gateways;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Decides which listeners can have their port and host name. All listeners here have a known protocol.</summary>
internal static class ListenerPorts
{
    public const string ProtocolConflict = "ProtocolConflict";
    public const string HostnameConflict = "HostnameConflict";

    private const int PrivilegedPortMax = 1023;

    /// <summary>Pods are not root, so they add this to a privileged port. The result is above Linux's range of ephemeral ports.</summary>
    private const int PrivilegedPortOffset = 61000;

    public static int BindPortOf(int port) => port <= PrivilegedPortMax ? port + PrivilegedPortOffset : port;

    /// <summary>A ListenerSet yields to the Gateway and to older ones, and is not told the names of their listeners.</summary>
    public static Objection? CheckAgainstEarlier(ListenerSpec listener, IReadOnlyList<ListenerSpec> earlier)
    {
        if (FindConflict(listener, earlier, _ => "a listener of the Gateway or of an older ListenerSet") is { } conflict)
        {
            return conflict;
        }

        bool isTaken = earlier.Any(other => other.Port != listener.Port && BindPortOf(other.Port) == BindPortOf(listener.Port));
        return isTaken ? Unavailable(listener) : null;
    }

    /// <summary>Two listeners of one object that conflict are both refused.</summary>
    /// <remarks>TCP and TLS do not displace HTTP and HTTPS: 2.1 ignored those protocols, and an upgrade must not close a port.</remarks>
    public static Objection? CheckAgainstSiblings(ListenerSpec listener, IReadOnlyList<ListenerSpec> siblings)
    {
        ListenerSpec[] others =
            [.. siblings.Where(other => !ReferenceEquals(other, listener) && (other.SpeaksHttp() || !listener.SpeaksHttp()))];
        if (FindConflict(listener, others, other => $"the listener {other.Name}") is { } conflict)
        {
            return conflict;
        }

        bool isTaken = siblings.Any(other => other.Port != listener.Port && BindPortOf(other.Port) == listener.Port);
        return listener.Port is < 1 or > ushort.MaxValue || GatewayPod.IsReservedPort(listener.Port) || isTaken
            ? Unavailable(listener)
            : null;
    }

    /// <summary>The listeners with TLS that have a server name in common with another one on their port.</summary>
    public static HashSet<ListenerPlan> FindOverlapping(IEnumerable<ListenerPlan> listeners)
    {
        ListenerPlan[] withTls = [.. listeners.Where(listener => listener.IsBound && listener.Spec.BeginsWithTls())];
        ILookup<(int Port, string Hostname), ListenerPlan> byName = withTls.ToLookup(listener => (listener.Spec.Port, listener.Hostname));
        HashSet<ListenerPlan> overlapping = [];
        foreach (ListenerPlan listener in withTls)
        {
            ListenerPlan[] covering = [.. GatewayHostnames.Covering(listener.Hostname).SelectMany(it => byName[(listener.Spec.Port, it)])];
            if (covering.Length > 1)
            {
                overlapping.UnionWith(covering);
            }
        }

        return overlapping;
    }

    private static Objection? FindConflict(ListenerSpec listener, IEnumerable<ListenerSpec> others, Func<ListenerSpec, string> describe)
    {
        ListenerSpec[] onPort = [.. others.Where(other => other.Port == listener.Port)];
        if (Array.Find(onPort, other => !CanSharePort(listener, other)) is { } different)
        {
            return new Objection(ProtocolConflict, $"{describe(different)} uses the same port for {different.Protocol}");
        }

        return Array.Find(onPort, other => (other.Hostname ?? "") == (listener.Hostname ?? "")) is { } twin
            ? new Objection(HostnameConflict, $"{describe(twin)} has the same port and host name")
            : null;
    }

    private static bool CanSharePort(ListenerSpec first, ListenerSpec second) =>
        first.Protocol == second.Protocol || (first.BeginsWithTls() && second.BeginsWithTls());

    private static Objection Unavailable(ListenerSpec listener) =>
        new("PortUnavailable", $"the gateway's pods cannot use port {listener.Port} for this listener");
}
