using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Caching;

public sealed class InformerPropertyTests
{
    [Fact]
    [Searched]
    public async Task Whatever_was_lost_or_repeated_the_copy_ends_as_the_server_and_the_told_changes_lead_there()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 500))
        {
            using var stop = new CancellationTokenSource();
            var server = new RandomHistory(seed, stop);
            var time = new ManualTime();
            var rebuilt = new SortedDictionary<ObjectKey, V1Service>();
            var informer = new Informer<V1Service>(server, time, NullLogger.Instance)
            {
                Changed = change =>
                {
                    Assert.Same(rebuilt.GetValueOrDefault(change.Key), change.Before);
                    rebuilt.Remove(change.Key);
                    if (change.After is not null)
                    {
                        rebuilt.Add(change.Key, change.After);
                    }
                },
            };
            await time.AdvanceThroughTimersAsync(TimeSpan.FromSeconds(15), informer.RunAsync(stop.Token));

            string expected = Text(server.Objects);
            Assert.True(expected == Text(informer.Objects.Values), $"seed {seed}: {expected} became {Text(informer.Objects.Values)}");
            Assert.True(expected == Text(rebuilt.Values), $"seed {seed}: {expected} was told as {Text(rebuilt.Values)}");
        }
    }

    private static string Text(IEnumerable<V1Service> services) => string.Join(' ', services.Select(TestServices.Describe));
}
