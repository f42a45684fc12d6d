using System.Text.Json;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>How the page shows a diagnosis. The browser replaces most of them, and <see cref="OutageTests"/> has a real outage.</summary>
[FullTier(Testing.Part.Integrations)]
public sealed class DiagnosisTests(Browser browser, DemoAgent agent)
{
    private const string Route = "**/v1/agent/diagnosis*";
    private const string Markup = "The proxy <img src=x> has no certificate.";

    private static readonly object _notice = Problem("notice", "UDP is blocked at worker-1.", string.Empty, "Open port 8301.");

    private static readonly object[] _problems =
    [
        Problem("degraded", Markup, "The CA refuses to sign.", "Check the CA's provider.", "Calls to api fail."),
        new { Severity = "degraded", Symptom = "Calls to api fail.", IsEffect = true },
        Problem("degraded", "The disk of server-1 is nearly full.", string.Empty, "Enlarge the volume."),
        _notice,
    ];

    private static readonly object _denied = Part("acl", "The token lacks acl:read.", isDenied: true);
    private static readonly object _failed = Part("relay", "The source did not respond.", isDenied: false);

    [Fact]
    public async Task The_banner_has_the_first_problem_and_leads_to_all_of_them()
    {
        await using Tab tab = await OpenAsync("dc1/nodes", Diagnosis("degraded", _problems, [_denied, _failed]));
        await Assertions.Expect(Banner(tab)).ToHaveTextAsync($"dc1 is degraded{Markup}See 2 problems");
        await Views.JudgeAsync(tab.Page, "banner");

        await tab.Link("See 2 problems").ClickAsync();
        await Assertions.Expect(tab.Field("Problems").Locator("> li")).ToHaveTextAsync(
        [
            $"Degraded {Markup}CauseThe CA refuses to sign.Next stepCheck the CA's provider.EffectsCalls to api fail.",
            "Degraded The disk of server-1 is nearly full.Next stepEnlarge the volume.",
        ]);
        await Assertions.Expect(tab.Field("Notices")).ToContainTextAsync("UDP is blocked at worker-1.");
        await Assertions.Expect(tab.Field("Diagnosis"))
            .ToContainTextAsync("Not checkedaclThe token lacks acl:read.relayThe source did not respond.");
        await Assertions.Expect(Banner(tab)).ToHaveCountAsync(0);
        await Tab.SeesAsync(tab.Page.GetByText("server-1 is the leader"));
        await Views.JudgeAsync(tab.Page, "diagnosis");
    }

    [Theory]
    [InlineData("well")]
    [InlineData("unknown")]
    public async Task Notices_and_parts_that_the_token_or_the_release_hides_give_no_banner(string status)
    {
        object unsupported = Part("disk", "An older release does not report it.", isDenied: false);

        // The view Cluster proves that the diagnosis has arrived.
        await using Tab tab = await OpenAsync("dc1/cluster", Diagnosis(status, [_notice], [_denied, unsupported]));
        await Tab.SeesAsync(tab.Page.GetByText("The token lacks acl:read."));
        await tab.Link("Nodes").ClickAsync();
        await Tab.SeesAsync(tab.Heading("Nodes"));
        Assert.Equal(0, await Banner(tab).CountAsync());
    }

    [Fact]
    public async Task A_check_that_failed_gives_a_banner_and_so_does_a_diagnosis_that_cannot_be_renewed()
    {
        object problem = Problem("unknown", "These parts could not be checked: relay.", "The source did not respond.", "Start it.");
        await using Tab tab = await OpenAsync("dc1/settings", Diagnosis("unknown", [problem], [_denied, _failed]));
        await Assertions.Expect(Banner(tab)).ToContainTextAsync("dc1 is not fully checkedThese parts could not be checked: relay.");

        await tab.Page.RouteAsync(Route, static route => route.FulfillAsync(new() { Status = 500, Body = "Out of memory" }));
        await Assertions.Expect(Banner(tab)).ToContainTextAsync("The agent's diagnosis cannot be read");
        await tab.Link("Cluster").ClickAsync();
        await Assertions.Expect(tab.Field("Diagnosis")).ToContainTextAsync("Out of memory");
    }

    [Fact]
    public async Task In_another_datacenter_the_diagnosis_is_named_as_that_of_the_agent_and_the_servers_are_listed()
    {
        await using Tab tab = await OpenAsync("dc1/nodes", Diagnosis("down", _problems, [], datacenter: "home"));
        await Assertions.Expect(Banner(tab)).ToContainTextAsync("home is downThis is the agent's own datacenter, not dc1.");
        await Assertions.Expect(Banner(tab).GetByRole(AriaRole.Link)).ToHaveAttributeAsync("href", "/ui/home/cluster");

        await tab.Link("Cluster").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync("diagnoses only its own datacenter, home.");
        await Assertions.Expect(Banner(tab)).ToContainTextAsync("home is down");
        await Assertions.Expect(tab.Field("Servers")).ToContainTextAsync("server-1");
    }

    [Fact]
    public async Task A_visitor_without_a_token_gets_no_banner_from_the_real_diagnosis()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address);
        await tab.Page.GotoAsync("/ui/dc1/cluster");
        await Tab.SeesAsync(tab.Heading("Not checked"));
        await tab.Link("Nodes").ClickAsync();
        await Tab.SeesAsync(tab.Heading("Nodes"));
        Assert.Equal(0, await Banner(tab).CountAsync());
    }

    private static ILocator Banner(Tab tab) => tab.Page.Locator(".banner");

    private static string Diagnosis(string status, object[] problems, object[] parts, string datacenter = "dc1") =>
        JsonSerializer.Serialize(new
        {
            Status = status, Headline = "The headline.", Datacenter = datacenter, NotChecked = "", Problems = problems, Parts = parts,
        });

    private static object Problem(string severity, string symptom, string cause, string nextStep, params string[] effects) => new
    {
        Severity = severity, Symptom = symptom, Cause = cause, NextStep = nextStep,
        Effects = effects.Select(static effect => new { Symptom = effect }),
    };

    private static object Part(string name, string notChecked, bool isDenied) =>
        new { Name = name, Status = "unknown", Summary = "", NotChecked = notChecked, IsDenied = isDenied };

    private async Task<Tab> OpenAsync(string view, string diagnosis)
    {
        Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync(Route, route => route.FulfillAsync(new() { Body = diagnosis }));
        await tab.Page.GotoAsync("/ui/" + view);
        return tab;
    }
}
