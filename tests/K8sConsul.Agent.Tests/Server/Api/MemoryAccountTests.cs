using K8sConsul.Api.Memory;

namespace K8sConsul.Api.Tests;

public sealed class MemoryAccountTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(2, 19)];

    /// <summary>Requests come, give up and end in a random order, while the capacity changes. A plain list of them is the model.</summary>
    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void Nothing_is_granted_beyond_the_capacity_and_no_claim_waits_while_it_fits(int seed)
    {
        var random = new Random(seed);
        var account = new MemoryAccount();
        var open = new List<MemoryClaim>();
        long capacity = 1000;
        for (int step = 0; step < 2000; step++)
        {
            if (random.Next(50) == 0)
            {
                capacity = random.Next(200, 2000);
            }

            if (open.Count == 0 || random.Next(100) < 55)
            {
                var claim = new MemoryClaim(random.Next(1, 400), random.Next(100));
                ClaimState state = account.Request(claim, capacity);
                Assert.Equal(claim.Bytes > capacity, state == ClaimState.TooLarge);
                Assert.True(state != ClaimState.Granted || account.GrantedBytes <= capacity);
                Assert.True(state != ClaimState.Waiting || account.WaitingBytes <= capacity / 2);
                open.Add(claim);
            }
            else
            {
                MemoryClaim ended = open[random.Next(open.Count)];
                open.Remove(ended);
                account.Release(ended);
                account.Release(ended);
                account.GrantWaiting(capacity, _ => Assert.True(account.GrantedBytes <= capacity));
                Assert.DoesNotContain(open, claim => claim.State == ClaimState.Waiting && account.GrantedBytes + claim.Bytes <= capacity);
            }

            Assert.Equal(open.Where(claim => claim.State == ClaimState.Granted).Sum(claim => claim.Bytes), account.GrantedBytes);
            Assert.Equal(open.Where(claim => claim.State == ClaimState.Waiting).Sum(claim => claim.HeldBytes), account.WaitingBytes);
        }

        open.ForEach(account.Release);
        Assert.Equal((0, 0, false), (account.GrantedBytes, account.WaitingBytes, account.HasWaiters));
    }

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void The_shares_leave_the_reserve_whatever_the_size_of_the_data(int seed)
    {
        var random = new Random(seed);
        var shares = new MemoryShares(random.NextInt64(32L << 20, 1L << 40));
        long data = random.NextInt64(shares.DataBytesMax + 1);

        Assert.InRange(data + (2 * shares.RequestBytesMax(data)), 0, shares.HeapBytes * 86 / 100);
        Assert.True(new MemoryShares(MemoryShares.ContainerForHeap(MemoryShares.HeapForRestore(data)) * 3 / 4).RestoreBytesMax >= data);
    }
}
