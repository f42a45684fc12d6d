using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>How near an instance is to the caller, the nearest first.</summary>
internal enum Proximity
{
    SameZone,
    SameRegion,
    Elsewhere,
}

/// <summary>Divides requests among the caller's zone, its region and the rest, as Envoy divides them among priority levels.</summary>
/// <remarks>
/// A level takes a share of 1.4 times the fraction of its instances that are available, and passes the rest on to the next. So a zone keeps
/// all requests until about 28 % of its instances are down, and its last instance is never left with the load of all.
/// </remarks>
internal sealed class ZonePreference
{
    private const int Levels = 3;
    private const double Overprovisioning = 1.4;

    private readonly int[] _listed = new int[Levels];

    /// <param name="listed">Of each instance in the catalog, also of the unhealthy ones.</param>
    public ZonePreference(IEnumerable<Proximity> listed)
    {
        foreach (Proximity proximity in listed)
        {
            _listed[(int)proximity]++;
        }
    }

    /// <summary>Zones of the same name in two regions are different zones.</summary>
    public static Proximity Between(FeedLocality caller, FeedLocality? instance)
    {
        if (instance is null || caller.Region != instance.Region)
        {
            return Proximity.Elsewhere;
        }

        if (caller.Zone.Length > 0 && caller.Zone == instance.Zone)
        {
            return Proximity.SameZone;
        }

        return caller.Region.Length > 0 ? Proximity.SameRegion : Proximity.Elsewhere;
    }

    /// <summary>Removes all candidates but those of one level. At least one stays.</summary>
    /// <param name="point">From 0 to 1. The same point gives the same level while the candidates stay the same.</param>
    public void Narrow<T>(List<T> candidates, double point)
        where T : Backend
    {
        Proximity chosen = Choose(candidates, point);
        int kept = 0;
        for (int i = 0; i < candidates.Count; i++)
        {
            if (candidates[i].Proximity == chosen)
            {
                candidates[kept++] = candidates[i];
            }
        }

        candidates.RemoveRange(kept, candidates.Count - kept);
    }

    private Proximity Choose<T>(List<T> candidates, double point)
        where T : Backend
    {
        Span<double> shares = stackalloc double[Levels];
        foreach (T candidate in candidates)
        {
            shares[(int)candidate.Proximity] += Overprovisioning / Math.Max(_listed[(int)candidate.Proximity], 1);
        }

        // If all levels together cannot take every request, their shares grow in proportion.
        double rest = point * Math.Min(shares[0] + shares[1] + shares[2], 1);
        int chosen = 0;
        for (int level = 0; level < Levels && rest >= 0; level++)
        {
            if (shares[level] > 0)
            {
                chosen = level;
                rest -= shares[level];
            }
        }

        return (Proximity)chosen;
    }
}
