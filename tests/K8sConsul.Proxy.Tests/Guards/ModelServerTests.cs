namespace K8sConsul.Proxy.Tests.Guards;

public sealed class ModelServerTests : GeneratedRulesTest
{
    [Theory]
    [InlineData("express", true, 1)]
    [InlineData("nginx", true, 2)]
    [InlineData("gunicorn", true, 3)]
    [InlineData("express", false, 4)]
    [InlineData("gunicorn", false, 5)]
    [FreshSeedData("express", true, Count = 1)]
    [FreshSeedData("nginx", true, Count = 1)]
    [FreshSeedData("gunicorn", false, Count = 1)]
    public async Task A_guarded_handler_of_a_model_is_reached_only_as_its_authors_know(string server, bool atGateway, int seed) =>
        await RunAsync(await StartServerAsync(Site.ModelOf(server)), atGateway, seed, sets: 16, replay: $"The seed is {seed}.");
}
