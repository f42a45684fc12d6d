using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class CertificatePlanTests
{
    private static readonly DateTimeOffset s_start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>CAs last for 900 days here, certificates for 90.</summary>
    private static readonly Certificate s_certificate = new("a", ["a"], Valid(0, 90), HasWantedNames: true);

    private static readonly Certificates s_complete = new()
    {
        CaCertificate = new CaCertificate("a", Valid(0, 900)),
        Servers = s_certificate,
        Agents = s_certificate,
        AreLoaded = true,
    };

    public static TheoryData<string, double, Certificates, CertificateStep> Steps
    {
        get
        {
            Certificates rotating = s_complete with { Next = new CaCertificate("b", Valid(600, 1500)) };
            Certificate trustsBoth = s_certificate with { Trusted = ["a", "b"] };
            Certificate ofNext = trustsBoth with { Issuer = "b" };
            return new()
            {
                { "nothing is there", 0, new Certificates(), new CreateCa(IsNext: false, "the cluster gets a certificate authority") },
                { "an authority alone", 0, s_complete with { Servers = null, Agents = null }, new IssueCertificates(ByNext: false, "servers and agents get certificates") },
                { "a Secret was deleted", 0, s_complete with { Agents = null }, new IssueCertificates(ByNext: false, "servers and agents get certificates") },
                { "pods have former ones", 0, s_complete with { AreLoaded = false }, new LoadCertificates() },
                { "all is well", 59.9, s_complete, new KeepCertificates() },
                { "two thirds of 90 days", 60, s_complete, new IssueCertificates(ByNext: false, "two thirds of the certificates' time are over") },
                { "they ended while the operator was away", 100, s_complete, new IssueCertificates(ByNext: false, "two thirds of the certificates' time are over") },
                { "one of them is younger", 60, s_complete with { Servers = s_certificate with { Validity = Valid(50, 140) } }, new IssueCertificates(ByNext: false, "two thirds of the certificates' time are over") },
                { "other names", 1, s_complete with { Servers = s_certificate with { HasWantedNames = false } }, new IssueCertificates(ByNext: false, "the names of the certificates change") },
                { "two thirds of 900 days", 600, s_complete, new CreateCa(IsNext: true, "two thirds of the authority's time are over") },
                { "first both are trusted", 600, rotating, new IssueCertificates(ByNext: false, "all trust the new authority beside the present one") },
                { "not before all pods trust both", 600, rotating with { Servers = trustsBoth, Agents = trustsBoth, AreLoaded = false }, new LoadCertificates() },
                { "then the new one signs", 600, rotating with { Servers = trustsBoth, Agents = trustsBoth }, new IssueCertificates(ByNext: true, "the new authority signs all certificates") },
                { "stopped between two Secrets", 600, rotating with { Servers = trustsBoth, Agents = ofNext }, new IssueCertificates(ByNext: true, "the new authority signs all certificates") },
                { "then the former one goes", 600, rotating with { Servers = ofNext, Agents = ofNext }, new RetireCa() },
                {
                    "and is forgotten by all", 600, s_complete with { CaCertificate = new CaCertificate("b", Valid(600, 1500)), Servers = ofNext, Agents = ofNext },
                    new IssueCertificates(ByNext: false, "only the present authority is trusted")
                },
            };
        }
    }

    [Theory]
    [InlineData(null, false, false)]
    [InlineData(null, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, false, true)]
    public void A_server_that_is_unready_only_for_lack_of_a_leader_must_load_each_certificate(
        bool? isHealthy, bool isPending, bool isSkipped)
    {
        var server = new ServerPod { Name = "server", NotReadyFor = ServerPlan.LostAfter, IsPending = isPending };
        Consensus? consensus = isHealthy is { } healthy ? new Consensus { Peers = [new() { Name = "server", IsHealthy = healthy }] } : null;

        Assert.Equal(isSkipped, CertificateDelivery.IsSkipped(server, consensus));
    }

    [Theory]
    [MemberData(nameof(Steps))]
    public void Step_that_follows(string situation, double day, Certificates certificates, CertificateStep expected)
    {
        CertificateStep step = CertificatePlan.Next(s_start.AddDays(day), isRotationWanted: false, certificates);
        Assert.True(expected == step, $"{situation}: {step}");
    }

    [Fact]
    public void Another_authority_can_be_had_at_any_time() =>
        Assert.Equal(new CreateCa(IsNext: true, "another authority is wanted"), CertificatePlan.Next(s_start, isRotationWanted: true, s_complete));

    /// <summary>Pods read their files at different times, and new connections are made at any time.</summary>
    [Fact]
    [Searched]
    public void Every_pod_trusts_every_other_for_twenty_years()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 100))
        {
            Run(new Random(seed), seed);
        }
    }

    /// <summary>Without the bound on the delay, a pod of this seed keeps its old certificate until it has expired.</summary>
    [Fact]
    public void A_slow_pod_keeps_a_valid_certificate() => Run(new Random(267485119), 267485119);

    private static void Run(Random random, int seed)
    {
        CaCertificate? authority = null;
        CaCertificate? next = null;
        Certificate? stored = null;
        int authorities = 0;
        Certificate?[] pods = new Certificate?[4];
        for (double day = 0; day < 20 * 365; day += 5 * random.NextDouble())
        {
            CertificateStep step = CertificatePlan.Next(s_start.AddDays(day), isRotationWanted: false, new Certificates
            {
                CaCertificate = authority,
                Next = next,
                Servers = stored,
                Agents = stored,
                AreLoaded = pods.All(pod => pod == stored),
            });
            switch (step)
            {
                case CreateCa create:
                    var made = new CaCertificate($"authority {authorities++}", Valid(day, day + 900));
                    (authority, next) = create.IsNext ? (authority, made) : (made, null);
                    break;
                case IssueCertificates issue:
                    string[] trusted = next is null ? [authority!.Id] : [authority!.Id, next.Id];
                    stored = new Certificate((issue.ByNext ? next! : authority).Id, trusted, Valid(day, day + 90), HasWantedNames: true);
                    break;
                case RetireCa:
                    (authority, next) = (next, null);
                    break;
            }

            // A cluster begins when its first certificates are there. Later some pods are faster than others.
            // No plan helps a pod that reads nothing for the last third of its certificate's time, so the delay has a bound.
            bool isLate = s_start.AddDays(day - 15) > stored?.Validity.From;
            pods = [.. pods.Select(pod => stored is not null && (pod is null || random.Next(3) > 0 || isLate) ? stored : pod)];
            Certificate[] running = [.. pods.OfType<Certificate>()];
            Assert.True(
                running.All(pod => running.All(other => pod.Trusted.Contains(other.Issuer))),
                $"seed {seed}, day {day}: a pod does not trust another, after {step}");
            Assert.True(
                running.All(pod => s_start.AddDays(day) < pod.Validity.To),
                $"seed {seed}, day {day}: a pod's certificate has expired; the stored one is valid for {stored?.Validity}");
        }

        Assert.True(authorities > 10, $"seed {seed}: there were {authorities} authorities");
    }

    private static Validity Valid(double fromDay, double toDay) => new(s_start.AddDays(fromDay), s_start.AddDays(toDay));
}
