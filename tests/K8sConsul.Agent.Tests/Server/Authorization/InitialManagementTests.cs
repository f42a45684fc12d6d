using K8sConsul.Outcomes;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Authorization;

public sealed class InitialManagementTests : IDisposable
{
    private const string Secret = "initial";

    private static readonly AclOptions _options = new() { IsEnabled = true, AllowsByDefault = false, InitialManagement = Secret };
    private static readonly TokenRecord _token =
        new() { AccessorId = "a", SecretId = Secret, Description = InitialManagementToken.Description };

    private readonly string _data = Directory.CreateTempSubdirectory("k8sconsul-initial-").FullName;
    private readonly ManualTime _time = new();
    private readonly StoreLog _log = new();

    /// <summary>The server that is asked about a deletion; null while none responds.</summary>
    private volatile InitialManagementToken? _other;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public void A_deletion_revokes_the_token_and_warns()
    {
        TokenAuthorizers server = Start(_options);
        Assert.NotNull(server.Find(Secret));

        _log.Apply(new AclSetCommand(_token));
        Assert.Null(server.InitialManagement.WarningForDeleting(_token with { SecretId = "other" }));
        Assert.Contains("acl.tokens.initial_management", server.InitialManagement.WarningForDeleting(_token), StringComparison.Ordinal);
        _log.Apply(new AclDeleteCommand(CommandType.AclTokenDelete, [_token.AccessorId]));

        Assert.Null(server.Find(Secret));
    }

    [Fact]
    public void A_restore_without_the_token_does_not_revoke_it()
    {
        TokenAuthorizers server = Start(_options);
        _log.Apply(new AclSetCommand(_token));
        Assert.Null(server.InitialManagement.FindDeletion());

        _log.Replace(new StateStore().Current);

        Assert.NotNull(server.Find(Secret));
    }

    [Fact]
    public void A_deletion_ends_when_the_token_is_restored_or_created_on_purpose()
    {
        TokenAuthorizers server = Start(_options);
        _log.Apply(new AclSetCommand(_token));
        StateSnapshot backup = _log.Store.Current;
        StoreAndDelete(server);
        Assert.NotNull(server.InitialManagement.FindDeletion());

        _log.Replace(backup);
        Assert.Null(server.InitialManagement.FindDeletion());

        StoreAndDelete(server);
        Assert.NotNull(server.InitialManagement.FindDeletion());
        _log.Apply(new AclSetCommand(_token with { Description = "ours" }));
        Assert.Null(server.InitialManagement.FindDeletion());
    }

    [Fact]
    public void A_deletion_that_an_earlier_release_has_applied_revokes_nothing_at_the_upgrade()
    {
        TokenAuthorizers server = Start(_options);
        server.InitialManagement.Resume(lastIndex: 100, deleted: null);

        StoreAndDelete(server);

        Assert.NotNull(server.Find(Secret));
    }

    [Fact]
    public void A_secondary_datacenter_keeps_accepting_it()
    {
        TokenAuthorizers server = Start(_options with { PrimaryDatacenter = "dc0" });

        StoreAndDelete(server);

        Assert.NotNull(server.Find(Secret));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Only_a_leader_that_has_restarted_since_the_deletion_stores_it_again(bool withholds, bool isStored)
    {
        _log.Apply(new AclSetCommand(new TokenRecord { AccessorId = "anyone", SecretId = TokenRecord.AnonymousSecret }));
        var logger = new CollectingLogger<AclReconciler>();
        var reconciler = new AclReconciler(_options, _log.Store, _log, _time, TestClocks.Guard(_time, others: []), logger)
        {
            WithholdsInitialManagement = () => withholds,
        };
        using var term = new CancellationTokenSource();

        await term.EndAsync(reconciler.RunAsync(term.Token));

        Assert.Equal(isStored, _log.Store.Current.AclTokenBySecret(Secret) is not null);
        Assert.Equal(isStored, logger.Lines.Any(line => line.Contains("initial_management", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_deletion_is_reported_across_restarts_until_the_setting_changes()
    {
        await RunAsync(_options, async (server, jobs) =>
        {
            StoreAndDelete(server);
            Assert.StartsWith("the token is refused now", Assert.Single(jobs.Read().Jobs).Error, StringComparison.Ordinal);
            await Eventually.TrueAsync(() => new DirectoryInfo(_data).GetFiles() is [{ Length: > 0 }], "the deletion is saved");
        });

        await RunAsync(_options, (server, jobs) =>
        {
            Assert.Null(server.Find(Secret));
            Assert.True(server.InitialManagement.FindDeletion()!.IsFromEarlierRun);
            _log.Apply(new AclSetCommand(_token));
            Assert.StartsWith("the token has been stored again", Assert.Single(jobs.Read().Jobs).Error, StringComparison.Ordinal);
            return Task.CompletedTask;
        });

        await RunAsync(_options with { InitialManagement = "next" }, (_, jobs) =>
        {
            Assert.Empty(jobs.Read().Jobs);
            Assert.Empty(Directory.GetFiles(_data));
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task A_server_that_has_missed_the_deletion_asks_until_another_reports_it()
    {
        TokenAuthorizers witness = Start(_options);
        StoreAndDelete(witness);

        await RunAsync(_options, async (server, jobs) =>
        {
            Assert.NotNull(server.Find(Secret));

            _other = witness.InitialManagement;
            _time.Advance(TimeSpan.FromSeconds(2));

            await Eventually.TrueAsync(() => new DirectoryInfo(_data).GetFiles() is [{ Length: > 0 }], "the deletion is saved");
            Assert.Null(server.Find(Secret));
            Assert.Single(jobs.Read().Jobs);
        });
    }

    [Fact]
    public void The_deletion_of_another_secret_is_not_reported()
    {
        TokenAuthorizers witness = Start(_options);
        StoreAndDelete(witness);
        InitialManagementToken next = Start(_options with { InitialManagement = "next" }).InitialManagement;

        Assert.Equal(0UL, witness.InitialManagement.ReportDeletion(next.Digest));
        Assert.Equal(0UL, witness.InitialManagement.ReportDeletion(string.Empty));
    }

    [Fact]
    public void An_outdated_report_does_not_revoke_a_token_that_was_stored_again()
    {
        TokenAuthorizers server = Start(_options);
        InitialManagementToken token = server.InitialManagement;
        StoreAndDelete(server);
        ulong report = token.ReportDeletion(token.Digest);
        _log.Apply(new AclSetCommand(_token));
        Assert.Equal(0UL, token.ReportDeletion(token.Digest));
        _log.Replace(new StateStore().Current);

        token.AdoptDeletion(report);

        Assert.NotEqual(0UL, report);
        Assert.NotNull(server.Find(Secret));
    }

    private TokenAuthorizers Start(AclOptions options) => new(options, _log.Store, "dc1", _time);

    private void StoreAndDelete(TokenAuthorizers server)
    {
        _log.Apply(new AclSetCommand(_token));
        Assert.Null(server.InitialManagement.FindDeletion());
        _log.Apply(new AclDeleteCommand(CommandType.AclTokenDelete, [_token.AccessorId]));
    }

    private async Task RunAsync(AclOptions options, Func<TokenAuthorizers, JobBoard, Task> act)
    {
        TokenAuthorizers server = Start(options);
        var jobs = new JobBoard(_time);
        var watch = new InitialManagementWatch(server.InitialManagement, options, _data, jobs, NullLogger<InitialManagementWatch>.Instance)
        {
            AskOthers = (digest, _) => Task.FromResult(_other?.ReportDeletion(digest) ?? 0),
            Time = _time,
        };
        using var stop = new CancellationTokenSource();
        watch.Load(_log.Store.Current.AppliedIndex);
        Task running = watch.RunAsync(stop.Token);
        await act(server, jobs);
        await stop.EndAsync(running);
    }
}
