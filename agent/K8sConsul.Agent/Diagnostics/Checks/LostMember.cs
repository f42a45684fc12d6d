using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Why gossip has lost a member, by what a server has found at its port.</summary>
/// <param name="Error">What a connection to it gets.</param>
internal sealed record LostMember(string Cause, string NextStep, ErrorKind Error)
{
    /// <param name="removal">Continues a sentence; see <see cref="RemovalAdvice"/>.</param>
    /// <returns>Null if the member was not probed.</returns>
    public static LostMember? Of(OverviewMember? member, string removal) => member?.Probe switch
    {
        MemberProbes.Refused => new(
            $"Its process has stopped: the machine responds, but nothing listens at {member.Address}.",
            $"Start {member.Name} again. If it has stopped by itself, the end of its log says why, or the kernel's log if it was killed "
            + $"for lack of memory. If it runs, a firewall rejects that port. If it is gone for good, {removal}.",
            ErrorKind.Refused),
        MemberProbes.Accepted => new(
            $"Its process runs, but does not answer: {member.Address} accepts connections, and gossip gets no response.",
            $"Check whether {member.Name} is frozen, or starved of CPU or memory, and resume or restart it. If it responds on its own "
            + "machine, run \"consul status\" there.",
            ErrorKind.Other),
        MemberProbes.Unreachable => new(
            $"Its machine is down or cut off: nothing responds at {member.Address}.",
            $"If the machine of {member.Name} is down, start it. Otherwise repair its network, and check that it still has that address, "
            + $"and that the firewalls admit that port for TCP and UDP. If it is gone for good, {removal}.",
            ErrorKind.Timeout),
        _ => null,
    };
}
