using K8sConsul.Cli.Memory;

namespace K8sConsul.Cli.Tests.Memory;

/// <summary>The lines have the formats that proc(5) and cgroups(7) describe.</summary>
public sealed class CgroupLimitTests : IDisposable
{
    private readonly string _mount = Directory.CreateTempSubdirectory("k8sconsul-cgroup-").FullName;

    public void Dispose() => Directory.Delete(_mount, recursive: true);

    [Theory]
    [InlineData("max", "max", null)]
    [InlineData("max", "100", 100L)]
    [InlineData("50", "100", 50L)]
    [InlineData("50", "max", 50L)]
    public void The_lowest_limit_of_a_group_and_its_parents_counts(string parent, string own, long? expected)
    {
        Write("pod/memory.max", parent);
        Write("pod/container/memory.max", own);
        Write("pod/other/memory.max", "1");

        Assert.Equal(expected, Version2("/pod/container").Read());
    }

    [Fact]
    public void A_container_with_its_own_namespace_reads_the_root_each_time()
    {
        Write("memory.max", "100");
        CgroupLimit limit = Version2("/");
        Assert.Equal(100, limit.Read());

        Write("memory.max", "200");
        Assert.Equal(200, limit.Read());
    }

    [Theory]
    [InlineData("/docker/abc", "100", 100L)]
    [InlineData("/docker/abc", "9223372036854771712", null)]
    [InlineData("/docker/ab", "100", null)]
    public void Version_1_reads_the_mount_of_the_memory_controller(string root, string text, long? expected)
    {
        Write("memory.limit_in_bytes", text);
        string[] mounts =
        [
            $"40 36 0:36 {root} {_mount} rw,relatime master:15 - cgroup cgroup rw,memory",
            "41 36 0:37 / /sys/fs/cgroup/pids rw,relatime - cgroup cgroup rw,pids",
            "46 36 0:42 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw",
        ];

        Assert.Equal(expected, CgroupLimit.Find(["8:pids:/", "4:memory:/docker/abc", "0::/"], mounts, isVersion2: false).Read());
    }

    [Fact]
    public void A_system_without_cgroups_has_no_limit() => Assert.Null(CgroupLimit.Find([], ["", "a b"], isVersion2: true).Read());

    [Theory]
    [InlineData("")]
    [InlineData("-1")]
    public void Other_text_does_not_count_as_no_limit(string text)
    {
        Write("memory.max", text);

        Assert.Throws<IOException>(() => Version2("/").Read());
    }

    [Fact]
    public void A_file_that_disappears_does_not_count_as_no_limit()
    {
        Write("pod/memory.max", "100");
        CgroupLimit limit = Version2("/pod");
        Assert.Equal(100, limit.Read());

        File.Delete(Path.Combine(_mount, "pod/memory.max"));
        Assert.ThrowsAny<IOException>(() => limit.Read());
        Assert.ThrowsAny<IOException>(() => limit.Read());

        Write("pod/memory.max", "max");
        Assert.Null(limit.Read());
    }

    private CgroupLimit Version2(string group) =>
        CgroupLimit.Find([$"0::{group}"], [$"46 36 0:42 / {_mount} rw,relatime - cgroup2 cgroup2 rw"], isVersion2: true);

    private void Write(string name, string text)
    {
        string path = Path.Combine(_mount, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }
}
