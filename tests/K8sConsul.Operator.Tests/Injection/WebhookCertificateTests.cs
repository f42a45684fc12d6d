using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Injection;

public sealed class WebhookCertificateTests
{
    [Fact]
    public void Through_every_renewal_the_bundle_trusts_the_old_and_the_new_certificate()
    {
        var endpoint = new WebhookEndpoint("webhook");
        var now = new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        List<WebhookCertificate> history = [WebhookCertificate.Of(secret: null).Renewed(endpoint, "east", now)];
        for (int step = 0; step < 12; step++)
        {
            now = now.AddDays(100);
            history.Add(history[^1].Renewed(endpoint, "east", now));
            Assert.All(history[^2..], served => Assert.Null(CertificateCheck.ErrorOf(served.Pair, history[^1].Bundle, now)));
        }

        Assert.Equal(5, history.Distinct().Count());
        Assert.True(CertificateCheck.HasName(history[^1].Renewed(new WebhookEndpoint("other"), "east", now).Pair, "other.east.svc"));
    }
}
