using System.Net;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Http;

public sealed class FileErrorTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory();

    /// <summary>A file in the place of the directory fails the write as a full disk does, and needs no privileges.</summary>
    [Fact]
    public async Task A_registration_that_cannot_be_stored_fails_with_the_reason()
    {
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        await using OurAgent agent = await OurAgent.StartAsync($"data_dir = \"{_data.FullName}\"");
        string services = Path.Combine(_data.FullName, "services");
        await File.WriteAllTextAsync(services, "", cancellationToken);

        using var body = new StringContent("""{"Name": "web"}""");
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/agent/service/register", body, cancellationToken);

        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        string reason = await response.Content.ReadAsStringAsync(cancellationToken);
        Assert.StartsWith($"failed to write {services}", reason, StringComparison.Ordinal);
        Assert.Equal("{}", (await agent.Http.GetStringAsync("/v1/agent/services", cancellationToken)).Trim());
    }

    public void Dispose() => _data.Delete(recursive: true);
}
