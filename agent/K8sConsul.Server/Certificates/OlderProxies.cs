using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Protects the proxies of releases before 2.2, which cannot use a root that is not self-signed.</summary>
/// <remarks>A proxy does not state its release, so the release of its agent stands for it.</remarks>
internal static class OlderProxies
{
    public const string Advice = "upgrade all agents and mesh proxies to 2.2 or later, in all datacenters and peers";

    private const int NamedMax = 5;

    private static readonly Version _firstCapable = new(2, 2);

    /// <summary>
    /// Refuses only a rotation that would break proxies that work now. Earlier releases accepted such roots, which serve client agents and
    /// native services.
    /// </summary>
    /// <exception cref="ApiRefusedException">An agent of an earlier release has a proxy.</exception>
    public static void RequireNone(CaState ca, CaRootRecord next, IEnumerable<Member> members, StateSnapshot state)
    {
        if (ca.ActiveRoot is not { } active || MeshRoots.HasParent(active) || !MeshRoots.HasParent(next))
        {
            return;
        }

        List<string> nodes =
        [
            .. members
                .Where(static member => member.Status == MemberStatus.Alive && IsOlder(member))
                .Select(static member => member.Name)
                .Where(node => state.ServicesOfNode(node).Any(static service => service.Kind.Length > 0))
                .Take(NamedMax + 1),
        ];
        if (nodes.Count > 0)
        {
            string named = string.Join(", ", nodes.Take(NamedMax)) + (nodes.Count > NamedMax ? " and others" : string.Empty);
            throw CaSettings.Invalid(
                $"the new root is not self-signed, and the proxies on these nodes are too old for it: {named}; first {Advice}");
        }
    }

    /// <summary>Releases before 2.1 have no such tag.</summary>
    private static bool IsOlder(Member member) =>
        !Version.TryParse(member.Tag(ConsulTags.ReleaseTag).Split('-')[0], out Version? release) || release < _firstCapable;
}
