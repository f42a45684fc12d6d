using K8sConsul.Clustering.Sync;
using K8sConsul.Server.Consensus;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>Estimates the memory of an agent's own services and checks. It encodes each record only once.</summary>
internal sealed class RegistrationMeter
{
    /// <summary>What an agent keeps beside a record, such as its place in the indexes, and the timer or the probe of a check.</summary>
    private const int AtAgentBytes = 512;

    private static readonly RegisterCommand _empty = new() { Node = new NodeRecord { Node = string.Empty } };
    private static readonly CheckRecord _emptyCheck = new() { Node = string.Empty, CheckId = string.Empty };

    private Dictionary<object, long> _known = [];

    public long Measure(LocalSnapshot local)
    {
        var sizes = new Dictionary<object, long>(_known.Count, ReferenceEqualityComparer.Instance);
        long bytes = 0;
        foreach (LocalService service in local.Services.Values)
        {
            Count(service.Record, static record => _empty with { Service = record }, service.Token);
        }

        foreach (LocalCheck check in local.Checks.Values)
        {
            // A check shares the tags of its service.
            Count(check.Record, static record => _empty with { Checks = [record with { ServiceTags = [] }] }, check.Token);
            if (check.Definition is { } definition)
            {
                Count(definition, static record => _empty with { Checks = [_emptyCheck with { Definition = record }] }, string.Empty);
            }
        }

        _known = sizes;
        return bytes;

        void Count<T>(T record, Func<T, RegisterCommand> commandOf, string token)
            where T : class
        {
            sizes[record] = _known.TryGetValue(record, out long known) ? known : StateFootprint.Estimate(commandOf(record));
            bytes += AtAgentBytes + sizes[record] + (2L * token.Length);
        }
    }
}
