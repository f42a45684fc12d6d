namespace K8sConsul.Vault.Tests;

/// <summary>Unusable input is refused before any connection is made.</summary>
public sealed class InputTests
{
    [Theory]
    [InlineData("")]
    [InlineData("localhost:8200")]
    [InlineData("/run/vault.sock")]
    [InlineData("unix://")]
    [InlineData("https://user:password@localhost")]
    [InlineData("https://localhost?x=1")]
    public void An_address_must_be_a_plain_HTTP_URL(string address)
    {
        VaultException refusal = Assert.Throws<VaultException>(
            () => new VaultClient(new VaultOptions { Address = address }, VaultCredentials.None, TimeProvider.System));

        Assert.DoesNotContain("password", refusal.Message);
    }

    [Theory]
    [InlineData("secret/../sys/mounts", "token", "must not contain")]
    [InlineData("secret/a", "first\r\nsecond", "not printable")]
    public async Task A_path_or_token_cannot_change_the_request(string path, string token, string reason)
    {
        var options = new VaultOptions { Address = $"http://127.0.0.1:{Ports.Take()}" };
        using var client = new VaultClient(options, VaultCredentials.Token(token), TimeProvider.System);

        VaultException refusal = await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync(path, default));

        Assert.Contains(reason, refusal.Message);
        Assert.DoesNotContain(token, refusal.Message);
    }

    [Fact]
    public async Task A_failed_login_is_not_repeated_until_its_pause_has_passed()
    {
        var time = new FakeTimeProvider();
        var files = new MissingFiles();
        var options = new VaultOptions { Address = $"http://127.0.0.1:{Ports.Take()}", Files = files };
        using var client = new VaultClient(options, VaultCredentials.JwtFile("jwt", "role", "jwt-file"), time);

        for (int request = 0; request < 40; request++)
        {
            await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync("secret/a", default));
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        // At 0, 1 and 3 seconds.
        Assert.Equal(3, files.Reads);
    }

    private sealed class MissingFiles : IVaultFiles
    {
        public int Reads { get; private set; }

        public string ReadText(string path)
        {
            Reads++;
            throw new VaultException("no such file");
        }

        public IReadOnlyList<string> List(string folder) => [];
    }
}
