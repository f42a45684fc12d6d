using K8sConsul.Clustering.Switching;

namespace K8sConsul.Server.Tests.Relaying;

public sealed class SessionSightingsTests
{
    [Fact]
    public void A_full_table_keeps_the_most_recent_sessions()
    {
        var sightings = new SessionSightings(countMax: 4);
        foreach ((int second, char session) in "abcdae".Index())
        {
            sightings.Note($"{session}", TimeSpan.FromSeconds(second));
        }

        Dictionary<string, TimeSpan> ages = sightings.AgesAt(TimeSpan.FromSeconds(5));
        Assert.Equal(["a1", "d2", "e0"], ages.Select(age => $"{age.Key}{age.Value.Seconds}").Order());
    }
}
