using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands;

/// <summary>The flags <c>-node</c>, <c>-service</c> and <c>-tag</c> of the commands that fire an event.</summary>
internal static class EventFilterFlags
{
    /// <returns>Null when all can be read.</returns>
    public static string? FindError(UserEvent fired)
    {
        foreach ((string what, string filter) in new[] { ("node", fired.NodeFilter), ("service", fired.ServiceFilter), ("tag", fired.TagFilter) })
        {
            if (filter.Length > 0 && !GoRegex.TryCompile(filter, out _, out string? error))
            {
                return $"Failed to compile {what} filter regexp: {error}";
            }
        }

        return fired.TagFilter.Length > 0 && fired.ServiceFilter.Length == 0 ? "Cannot provide tag filter without service filter." : null;
    }
}
