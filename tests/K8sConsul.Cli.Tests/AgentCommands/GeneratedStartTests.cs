using System.Net;
using K8sConsul.Gossip;

namespace K8sConsul.Cli.Tests.AgentCommands;

/// <summary><c>consul agent -validate</c> accepts a configuration exactly if an agent starts with it and answers.</summary>
public sealed class GeneratedStartTests
{
    private const int SettingsPerAgent = 50;

    /// <summary>With one of these, the HTTP port may be closed or somewhere else.</summary>
    private static readonly string[] _httpKeys = ["client_addr", "addresses/http", "ports/http"];

    private readonly int[] _ports = StartSite.TakePorts();

    /// <summary>
    /// Method: a configuration grows by random settings. One that the validation refuses must fail a start too, and is left out. An agent
    /// then has to start with all the others, so that few starts cover many values and their combinations.
    /// </summary>
    [Theory]
    [SearchedData(1, Count = 10)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task The_validation_and_the_start_agree(int seed)
    {
        var random = new SeededRandom((ulong)seed);
        foreach (bool isServer in (bool[])[true, false])
        {
            List<GeneratedSetting> accepted = [];
            for (int count = 0; count < SettingsPerAgent; count++)
            {
                GeneratedSetting setting = GeneratedSettings.Next(random);
                if (accepted.Exists(other => other.Key == setting.Key))
                {
                    continue;
                }

                if (await IsValidOrFailsToStartAsync(isServer, [.. accepted, setting]))
                {
                    accepted.Add(setting);
                }
            }

            Assert.InRange(accepted.Count, 1, SettingsPerAgent - 1);
            await AssertWorksAsync(isServer, accepted);
        }
    }

    [Theory]
    [InlineData("pid_file", "$DIR/data")]
    [InlineData("addresses/http", "unix://$DIR/data")]
    public async Task A_file_cannot_have_the_name_of_a_data_directory_that_does_not_exist_yet(string key, string path) =>
        Assert.False(await IsValidOrFailsToStartAsync(isServer: true, [new GeneratedSetting(key, $"\"{path}\"")]));

    [Fact]
    public void Each_key_with_chosen_values_is_declared() => Assert.Empty(GeneratedSettings.UnknownKeys);

    private static string Describe(string fault, bool isServer, List<GeneratedSetting> settings, InProcessAgent run) =>
        $"{fault}, as a {(isServer ? "server" : "client")} with:\n{string.Join('\n', settings)}\n{run.Log}{run.Exited.Exception}";

    private static async Task<bool> IsRefusedAsync(InProcessAgent run, bool isServer, List<GeneratedSetting> settings)
    {
        await Task.WhenAny(run.Exited).WaitAsync(InProcessAgent.StartTimeout);
        Assert.True(run.Exited.IsCompletedSuccessfully, Describe("The program ends with a stack trace", isServer, settings, run));
        return await run.Exited != 0;
    }

    private async Task<bool> IsValidOrFailsToStartAsync(bool isServer, List<GeneratedSetting> settings)
    {
        using var site = new StartSite(isServer, settings, _ports);
        string[] before = site.Content;
        InProcessAgent validation = site.Run("-validate");
        bool isRefused = await IsRefusedAsync(validation, isServer, settings);
        await validation.DisposeAsync();
        Assert.Equal(before, site.Content);
        if (!isRefused)
        {
            return true;
        }

        InProcessAgent agent = site.Run();
        bool starts = await site.StartsAsync(agent);
        Assert.True(starts || await IsRefusedAsync(agent, isServer, settings), agent.Log);
        await agent.DisposeAsync();
        Assert.False(starts, Describe("The validation refuses what starts", isServer, settings, validation));
        return false;
    }

    private async Task AssertWorksAsync(bool isServer, List<GeneratedSetting> settings)
    {
        using var site = new StartSite(isServer, settings, _ports);
        InProcessAgent agent = site.Run();
        Assert.True(await site.StartsAsync(agent), Describe("The validation accepts what does not start", isServer, settings, agent));
        await using (agent)
        {
            if (!settings.Exists(static setting => _httpKeys.Contains(setting.Key)))
            {
                // This request needs no token and no leader, and its response has the configured headers.
                using var http = new HttpClient { BaseAddress = site.UsualHttpAddress };
                using var request = new HttpRequestMessage(HttpMethod.Options, "/v1/agent/self");
                using HttpResponseMessage response = await http.SendAsync(request);
                bool fails = response.StatusCode >= HttpStatusCode.InternalServerError;
                Assert.False(fails, Describe("A request fails", isServer, settings, agent));
            }

            await using InProcessAgent beside = site.Run("-validate");
            bool isRefused = await IsRefusedAsync(beside, isServer, settings);
            Assert.False(isRefused, Describe("The validation fails beside the running agent", isServer, settings, beside));
        }
    }
}
