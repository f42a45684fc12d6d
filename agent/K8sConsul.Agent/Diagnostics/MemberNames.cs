using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>Finds the members that an error names, by their name or by an IPv4 address that no other member has.</summary>
internal sealed class MemberNames
{
    private readonly Dictionary<string, string> _names = new(StringComparer.Ordinal);

    public MemberNames(IReadOnlyList<OverviewMember> members)
    {
        foreach (IGrouping<string, OverviewMember> host in members.GroupBy(HostOf, StringComparer.Ordinal))
        {
            // A machine that was renamed is also listed under its former name, as having left.
            if (host.Where(static member => member.IsAlive || member.HasFailed).ToArray() is [var only])
            {
                _names[host.Key] = only.Name;
            }
        }

        foreach (OverviewMember member in members)
        {
            _names[member.Name] = member.Name;
        }
    }

    public static string[] WordsOf(string error) =>
        error.TrimEnd('.').Split([' ', ':', '(', ')', '=', ',', '"'], StringSplitOptions.RemoveEmptyEntries);

    public string[] In(string error) =>
        [.. WordsOf(error).Select(word => _names.GetValueOrDefault(word)).OfType<string>().Distinct(StringComparer.Ordinal)];

    private static string HostOf(OverviewMember member) => member.Address.Split(':')[0];
}
