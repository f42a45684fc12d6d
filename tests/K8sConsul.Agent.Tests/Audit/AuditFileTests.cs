using System.Text;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Configuration;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Agent.Tests.Audit;

public sealed class AuditFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));
    private AuditFile? _file;

    private string Current => Path.Combine(_directory.Path, "new", "audit.json");

    private AuditSinkConfig Config => new("file", Current);

    public void Dispose()
    {
        _file?.Close();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(0, "a b c d")]
    [InlineData(2, "b c d")]
    [InlineData(-1, "d")]
    public void A_full_file_is_renamed_and_only_the_oldest_rotated_files_are_deleted(int filesMax, string kept)
    {
        _file = new AuditFile(Config with { RotateBytes = 2, RotateMaxFiles = filesMax }, _time);
        Write("a\n");
        string foreign = Path.Combine(Path.GetDirectoryName(Current)!, "audit-2026.json");
        File.WriteAllText(foreign, "mine");

        // The clock stands still.
        Write("b\n", "c\n", "d\n");

        Assert.Equal("mine", File.ReadAllText(foreign));
        File.Delete(foreign);
        Assert.Equal(kept, string.Join(' ', Files().Select(static file => file.Text.Trim())));
        Assert.Equal("d\n", File.ReadAllText(Current));
    }

    [Fact]
    public void An_old_file_is_renamed_with_the_time_of_its_rotation()
    {
        _file = new AuditFile(Config with { RotateDuration = TimeSpan.FromSeconds(100) }, _time);
        Write("a\n");
        _time.Advance(TimeSpan.FromSeconds(99));
        Write("b\n");
        _time.Advance(TimeSpan.FromSeconds(1));
        Write("c\n", "d\n");

        Assert.Equal([("audit-1800000100000000000.json", "a\nb\n"), ("audit.json", "c\nd\n")], Files());
    }

    [Theory]
    [InlineData(FileModes.OwnerOnly)]
    [InlineData(FileModes.OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupWrite)]
    public void A_new_file_has_its_mode_whatever_the_umask(UnixFileMode mode)
    {
        _file = new AuditFile(Config with { Mode = mode }, _time);
        Write(string.Empty);

        Assert.Equal(mode, FileModes.Of(Current));
    }

    [Theory]
    [InlineData("{}\n", "{}\n")]
    [InlineData("{}\n{\"created", "{}\n")]
    [InlineData("{\"created", "")]
    [InlineData("{}\n\0\0", "{}\n")]
    [InlineData("{}\n{\"created_at\":\"now\",\"payload\":{}", "{}\n")]
    [InlineData("{}\n{\"cre\0\0", "{}\n")]
    [InlineData("{\"created_at\":\"now\"}", "{\"created_at\":\"now\"}\n")]
    [InlineData("{\"server\":true}", "{\"server\":true}\n")]
    [InlineData("{other text", "{other text\n")]
    [InlineData("other text", "other text\n")]
    public void A_restart_appends_and_first_removes_a_partial_event(string found, string kept)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Current)!);
        File.WriteAllText(Current, found);
        _file = new AuditFile(Config, _time);

        Write("b\n");

        Assert.Equal(kept + "b\n", File.ReadAllText(Current));
    }

    [Fact]
    public void Each_beginning_of_a_real_event_is_removed_and_the_whole_event_is_kept()
    {
        byte[] line = AuditJson.Gap(_time.GetUtcNow(), lostEvents: 1);
        for (int length = 1; length <= line.Length; length++)
        {
            using var file = new MemoryStream();
            file.Write(line.AsSpan(0, length));

            WholeLines.Repair(file);

            Assert.Equal(length >= line.Length - 1 ? line.Length : 0, file.Length);
        }
    }

    [Fact]
    public void A_full_disk_keeps_no_part_of_a_batch()
    {
        using var disk = new SmallDisk();
        WholeLines.Append(disk, "a\n"u8);

        Assert.Throws<IOException>(() => WholeLines.Append(disk, "b\ntoo long\n"u8));
        WholeLines.Append(disk, "c\n"u8);

        Assert.Equal("a\nc\n", Encoding.UTF8.GetString(disk.ToArray()));
    }

    [Theory]
    [InlineData("audit.json")]
    [InlineData("deeper/audit.json")]
    public void A_file_in_the_place_of_a_directory_is_named(string below)
    {
        string obstacle = Path.Combine(_directory.Path, "file");
        File.WriteAllText(obstacle, string.Empty);
        _file = new AuditFile(new AuditSinkConfig("file", Path.Combine(obstacle, below)), _time);

        Assert.Equal($"{obstacle} is not a directory", GoErrors.OfFile(Assert.Throws<IOException>(() => Write("a\n"))));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("truncate")]
    [InlineData("replace")]
    public void Writing_goes_on_at_the_path_after_another_program_has_rotated_the_file(string how)
    {
        _file = new AuditFile(Config, _time);
        Write("a\n");
        if (how != "truncate")
        {
            File.Delete(Current);
        }

        if (how != "delete")
        {
            File.Open(Current, FileMode.Create, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }

        Write("b\n");

        Assert.Equal("b\n", File.ReadAllText(Current));
    }

    private void Write(params string[] batches)
    {
        foreach (string batch in batches)
        {
            _file!.RotateIfDue();
            _file.Write(Encoding.UTF8.GetBytes(batch));
        }
    }

    private (string Name, string Text)[] Files() =>
    [
        .. Directory.GetFiles(Path.GetDirectoryName(Current)!)
            .Order(StringComparer.Ordinal)
            .Select(static path => (Path.GetFileName(path), File.ReadAllText(path))),
    ];

    /// <summary>Like a real disk, it takes what fits before it fails.</summary>
    private sealed class SmallDisk : MemoryStream
    {
        private const int BytesMax = 8;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            int fitting = Math.Min(buffer.Length, BytesMax - (int)Position);
            base.Write(buffer[..fitting]);
            if (fitting < buffer.Length)
            {
                throw new IOException("no space left on device");
            }
        }
    }
}
