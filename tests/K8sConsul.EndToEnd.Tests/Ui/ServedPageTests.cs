using System.Net;

namespace K8sConsul.Ui.Tests;

/// <summary>How the agent serves the page, as Consul 1.8.7 does, and what goes over the wire.</summary>
public sealed class ServedPageTests(DemoAgent agent, ITestOutputHelper output)
{
    private const int FirstViewBytesMax = 150 * 1024;

    [Theory]
    [InlineData("/", "/ui/")]
    [InlineData("/ui", "/ui/")]
    [InlineData("/ui/index.html", "./")]
    public async Task Other_addresses_of_the_page_lead_to_it(string path, string location)
    {
        using HttpClient http = Client(DecompressionMethods.None);
        using HttpResponseMessage answer = await http.GetAsync(path);
        Assert.Equal((HttpStatusCode.MovedPermanently, location), (answer.StatusCode, answer.Headers.Location!.ToString()));
    }

    [Theory]
    [InlineData("/ui/", "./")]
    [InlineData("/ui/dc1/kv/folder/", "../../../")]
    [InlineData("/ui/dc1/services/a%2Fb?x=/", "../../")]
    public async Task Each_view_names_the_script_by_a_relative_URL(string path, string folder) =>
        Assert.Contains($"src=\"{folder}page.js\"", await agent.Http.GetStringAsync(path), StringComparison.Ordinal);

    [Fact]
    public async Task The_first_view_is_small_and_kept_by_the_browser()
    {
        using HttpClient http = Client(DecompressionMethods.None);
        http.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");
        int bytes = 0;
        foreach (string file in new[] { "", "first.js", "page.js", "page.css", "icon.svg" })
        {
            using HttpResponseMessage answer = await http.GetAsync("/ui/" + file);
            answer.EnsureSuccessStatusCode();
            Assert.Contains("default-src 'none'", answer.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
            bytes += (await answer.Content.ReadAsByteArrayAsync()).Length;

            using var again = new HttpRequestMessage(HttpMethod.Get, "/ui/" + file);
            again.Headers.IfNoneMatch.Add(answer.Headers.ETag!);
            using HttpResponseMessage unchanged = await http.SendAsync(again);
            Assert.Equal(HttpStatusCode.NotModified, unchanged.StatusCode);
        }

        output.WriteLine($"The first view has {bytes} bytes, compressed.");
        Assert.InRange(bytes, 1, FirstViewBytesMax);
    }

    [Fact]
    public async Task A_folder_of_the_user_s_and_a_path_take_the_page_s_place()
    {
        string folder = Directory.CreateTempSubdirectory("k8sconsul-own-ui-").FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "index.html"), "<p>mine at {{.ContentPath}}</p>");
        await File.WriteAllTextAsync(Path.Combine(folder, "own.css"), "p{}");
        await using (var own = new AgentProcess("own", folder, "-server", "-bootstrap", "-ui-dir=" + folder, "-ui-content-path=/my/page"))
        {
            await own.StartWithLeaderAsync();
            Assert.Equal("<p>mine at /my/page/</p>", await own.Http.GetStringAsync("/"));
            Assert.Equal("<p>mine at /my/page/</p>", await own.Http.GetStringAsync("/my/page/dc1/services"));
            Assert.Equal("p{}", await own.Http.GetStringAsync("/my/page/own.css"));
            using HttpResponseMessage usual = await own.Http.GetAsync("/ui/");
            Assert.Equal(HttpStatusCode.NotFound, usual.StatusCode);
        }

        Directory.Delete(folder, recursive: true);
    }

    private HttpClient Client(DecompressionMethods decompression) =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, AutomaticDecompression = decompression }) { BaseAddress = agent.Address };
}
