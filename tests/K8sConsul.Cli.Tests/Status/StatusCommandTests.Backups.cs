namespace K8sConsul.Cli.Tests.Status;

public sealed partial class StatusCommandTests
{
    [Fact]
    public async Task Backups_show_their_newest_ages_and_only_where_a_server_saves_them()
    {
        Assert.DoesNotContain("backups", await ExpectAsync(0, "WELL"), StringComparison.Ordinal);

        Change("s1", $$"""{"Backups":{"Newest":"{{InDays(-5.5)}}"} }""");
        Change("s2", $$"""{"Backups":{"Newest":"{{InDays(-3.5)}}"} }""");
        Assert.Contains("newest 3 days old, no copies", await ExpectAsync(0, "Notice: No server copies its backups to another place."));

        Change("s1", """{"BackupCopies":{}}""");
        await ExpectAsync(0, "backups ok newest 3 days old, newest copy pending");

        Change("s1", $$"""{"BackupCopies":{"Newest":"{{InDays(-5.5)}}"} }""");
        Assert.DoesNotContain("Notice", await ExpectAsync(0, "newest copy 5 days old"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Backups", true, false, 0, "Notice: The newest backup of server s2 is 3 days old, and its last attempt has failed.")]
    [InlineData("Backups", true, true, 1, "Problem: The newest backup of server s2 is 3 days old.")]
    [InlineData("Backups", false, true, 1, "Problem: Server s2 has no backup.")]
    [InlineData("BackupCopies", true, true, 1, "Problem: The newest copied backup of server s2 is 3 days old.")]
    [InlineData("BackupCopies", false, true, 1, "Problem: Server s2 has no copied backup.")]
    public async Task A_failed_backup_is_a_notice_and_an_overdue_one_a_problem(
        string step, bool hasOne, bool isOverdue, int exitCode, string symptom)
    {
        string newest = hasOne ? $"\"{InDays(-3.5)}\"" : "null";
        Change("s2", """{"Backups":{},"BackupCopies":{}}""");
        Change("s2", $$"""{"{{step}}":{"Newest":{{newest}},"Overdue":{{(isOverdue ? "true" : "false")}},"Error":"no room"} }""");

        await ExpectAsync(exitCode, symptom + " Cause: no room.");
        await ExpectAsync(0, "WELL", "-skip=backups");
    }
}
