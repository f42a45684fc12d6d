using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class PartnerJobTests
{
    [Fact]
    public void A_success_of_its_partner_ends_an_outage_so_that_two_restarts_do_not_add_up()
    {
        var time = new FakeTimeProvider();
        var board = new JobBoard(time);
        Job upstream = board.Job(JobKinds.Upstream, "db", "db");
        Job delivery = board.PartnerOf(upstream, JobKinds.Delivery);
        delivery.Failed("refused");
        time.Advance(TimeSpan.FromSeconds(20));
        upstream.Succeeded();

        delivery.Failed("refused");
        time.Advance(TimeSpan.FromSeconds(3));
        delivery.Failed("refused");

        JobReport job = Assert.Single(board.Read().Jobs);
        Assert.Equal(("delivery", "db", 1, 3, 2, 3), (job.Name, job.Subject, job.Succeeded, job.Failed, job.Streak, job.Seconds));
    }
}
