namespace K8sConsul.Ui.Tests;

/// <summary>Each view with the data of the shop. The view of the cluster has a test of its own.</summary>
public sealed class ViewTests(Browser browser, DemoAgent agent)
{
    private static readonly (string Name, string Path, string Text)[] _views =
    [
        ("services", "services", "orders-db"),
        ("service", "services/payments", "connection refused"),
        ("topology", "services/api/topology", "orders-db"),
        ("intentions", "intentions", "Managed in Kubernetes"),
        ("intention", "intentions/frontend/api", "Permission 2"),
        ("nodes", "nodes", "worker-9"),
        ("node", "nodes/worker-1", "HTTP health"),
        ("keys", "kv/config/", "feature-flags"),
        ("key", "kv/config/payments/limits/edit", "Modify index"),
        ("key-create", "kv/config/create", "New key"),
        ("tokens", "acls/tokens", "Initial Management"),
        ("token", "acls/tokens/create", "Valid only in dc1"),
        ("policies", "acls/policies", "shop-readers"),
        ("policy", "acls/policies/create", "Valid in datacenters"),
        ("roles", "acls/roles", "on-call"),
        ("role", "acls/roles/create", "Service identities"),
        ("auth-methods", "acls/auth-methods", "There are no auth methods"),
        ("config", "config", "service-defaults"),
        ("peers", "peers", "no peers"),
    ];

    [Fact]
    public async Task The_main_views_are_accessible()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        foreach ((string name, string path, string text) in _views.Where(static view => view.Name is "services" or "service" or "key"))
        {
            await tab.Page.GotoAsync("/ui/dc1/" + path);
            await Tab.SeesAsync(tab.Page.Locator("main").GetByText(text).First);
            await Views.AssertAccessibleAsync(tab.Page, name);
        }
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task Every_view_is_accessible_in_both_themes_and_fits_a_narrow_screen()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        foreach ((string name, string path, string text) in _views)
        {
            await tab.Page.GotoAsync("/ui/dc1/" + path);
            await Tab.SeesAsync(tab.Page.Locator("main").GetByText(text).First);
            await Views.JudgeAsync(tab.Page, name);
        }
    }

    [Fact]
    public async Task The_addresses_of_Consuls_UI_show_their_content()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        foreach ((string path, string text) in ((string, string)[])
        [
            ("dc1/overview/server-status", "server-1 is the leader"),
            ("dc1/services/users/routing", "has no router, splitter or resolver"),
            ("dc1/services/api/instances/worker-1/api-1/upstreams", "5 upstreams"),
            ("dc1/services/api/topology", "2 of 3 instances healthy"),
            ("dc1/services/api/intentions", "denied by default"),
            ("dc1/services/api/nonsense", "Not found"),
            ("settings", "global-management"),
        ])
        {
            await tab.Page.GotoAsync("/ui/" + path);
            await Tab.SeesAsync(tab.Page.Locator("main").GetByText(text));
        }
    }
}
