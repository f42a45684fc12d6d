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
    ];

    [Fact]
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
}
