using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Tests.Migration;

internal static class Members
{
    /// <param name="words">A status, followed by <c>server</c> and <c>ours</c> where they apply.</param>
    public static AgentMember Of(string name, string words)
    {
        string[] parts = words.Split(' ');
        var member = new AgentMember { Name = name, Status = (int)Enum.Parse<MemberStatus>(parts[0], ignoreCase: true) };
        member.Tags["role"] = parts.Contains("server") ? "consul" : "node";
        if (parts.Contains("ours"))
        {
            member.Tags["release"] = "2.5.0";
        }

        return member;
    }
}
