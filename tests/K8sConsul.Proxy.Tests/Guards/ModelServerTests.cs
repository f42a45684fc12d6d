namespace K8sConsul.Proxy.Tests.Guards;

public sealed class ModelServerTests : GeneratedRulesTest
{
    [Theory]
    [SearchedData("express", true, 1, Count = 1)]
    [SearchedData("nginx", true, 2, Count = 1)]
    [SearchedData("gunicorn", true, 3, Count = 1)]
    [SearchedData("express", false, 4, Count = 1)]
    [SearchedData("gunicorn", false, 5, Count = 1)]
    [InlineData("express", true, 83927703)]
    [InlineData("express", true, 726765841)]
    public async Task A_guarded_handler_of_a_model_is_reached_only_as_its_authors_know(string server, bool atGateway, int seed) =>
        await RunAsync(await StartServerAsync(Site.ModelOf(server)), atGateway, seed, sets: 16, replay: $"The seed is {seed}.");

    [Theory]
    [SearchedData(3, Count = 1)]
    public async Task So_is_one_whose_guards_ask_a_service(int seed) => await RunAsync(
        await StartServerAsync(Site.ModelOf("gunicorn")), atGateway: true, seed, sets: 16, $"The seed is {seed}.", asksService: true);
}
