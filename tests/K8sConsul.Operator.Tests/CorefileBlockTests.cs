using System.Runtime.CompilerServices;
using K8sConsul.Operator.Forwarding;

namespace K8sConsul.Operator.Tests;

/// <summary>The block within the Corefiles that kubeadm, k3s, EKS and AKS document.</summary>
public sealed class CorefileBlockTests
{
    private static readonly CorefileBlock s_block = new("uid-1", "consul", "10.96.0.53");

    public static TheoryData<string> Corefiles => [.. Directory.EnumerateFiles(Path.Combine(Path.GetDirectoryName(Here())!, "Corefiles")).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Corefiles))]
    public void Added_block_leaves_the_rest_as_it_is_and_goes_without_a_trace(string file)
    {
        string before = File.ReadAllText(file);
        string with = s_block.AddTo(before);
        Assert.Equal(before + "# BEGIN k8sconsul uid-1\n" + s_block.Text + "# END k8sconsul uid-1\n", with);
        Assert.Equal(with, s_block.AddTo(with));
        Assert.Equal(before, s_block.RemoveFrom(with));
    }

    [Theory]
    [MemberData(nameof(Corefiles))]
    public void A_written_block_stays_ours_without_its_comments(string file)
    {
        string before = File.ReadAllText(file);
        CorefileBlock written = s_block with { WrittenAddress = s_block.Address };
        CorefileBlock moved = written with { Address = "10.96.0.99" };
        foreach (string block in new[] { s_block.Text, s_block.Text.Replace("    ", "\t", StringComparison.Ordinal) })
        {
            Assert.Equal(before + block, written.AddTo(before + block));
            Assert.Equal(moved.AddTo(before), moved.AddTo(before + block));
            Assert.Equal(before, written.RemoveFrom(before + block));
        }
    }

    [Theory]
    [InlineData(null, "", "errors", "errors")]
    [InlineData("10.96.0.54", "", "errors", "errors")]
    [InlineData("10.96.0.53", "", "errors", "errors\n    cache 30")]
    [InlineData("10.96.0.53", "", "consul", "other")]
    [InlineData("10.96.0.53", "example.org,\n", "errors", "errors")]
    [InlineData("10.96.0.53", "# BEGIN k8sconsul uid-2\n", "errors", "errors")]
    public void A_similar_block_of_somebody_else_is_not_ours(string? writtenAddress, string lineBefore, string word, string replacement)
    {
        string corefile = ".:53 {\n}\n" + lineBefore + s_block.Text.Replace(word, replacement, StringComparison.Ordinal);
        Assert.Equal(corefile, (s_block with { WrittenAddress = writtenAddress }).RemoveFrom(corefile));
    }

    [Fact]
    public void Another_address_replaces_the_block_where_it_is()
    {
        string corefile = s_block.AddTo(".:53 {\n}\n") + "example.org {\n}\n";
        string moved = (s_block with { Address = "10.96.0.99" }).AddTo(corefile);
        Assert.Equal(corefile.Replace("10.96.0.53", "10.96.0.99", StringComparison.Ordinal), moved);
    }

    [Fact]
    public void Two_clusters_with_domains_of_their_own_do_not_meet()
    {
        var other = new CorefileBlock("uid-2", "dc2.consul", "10.96.0.54");
        string both = other.AddTo(s_block.AddTo(".:53 {\n}\n"));
        Assert.Equal(other.AddTo(".:53 {\n}\n"), s_block.RemoveFrom(both));
    }

    [Theory]
    [InlineData("# BEGIN k8sconsul uid-1\n.:53 {\n}\n")]
    [InlineData("# END k8sconsul uid-1\n.:53 {\n}\n")]
    public void A_single_marker_encloses_nothing(string corefile) => Assert.Equal(corefile, s_block.RemoveFrom(s_block.AddTo(corefile)));

    [Theory]
    [MemberData(nameof(Corefiles))]
    [Searched]
    public void Every_mutation_that_parses_can_be_extended(string file)
    {
        string original = File.ReadAllText(file);
        Assert.Contains("cluster.local", Corefile.Parse(original)!.KubernetesZones);
        string[] pieces = ["{", " }", "\"", "#", "\n", ",", "\\", "import ", "://", "\r", " \"\" "];
        var random = new Random(FreshSeed.Or(1));
        for (int round = 0; round < 300; round++)
        {
            string text = original;
            for (int edits = random.Next(1, 4); edits > 0; edits--)
            {
                int at = random.Next(text.Length - 3);
                text = text.Remove(at, random.Next(3)).Insert(at, pieces[random.Next(pieces.Length)]);
            }

            Assert.True(Corefile.Parse(text) is null || Corefile.Parse(s_block.AddTo(text))?.Serves("consul") == true, text);
        }
    }

    private static string Here([CallerFilePath] string path = "") => path;
}
