using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace K8sConsul.Metrics;

/// <summary>
/// Sums up observations between two drains. A hot instrument has one stripe per processor. Each stripe has its own cache lines and a lock
/// that is almost never contended, so an observation costs one interlocked operation and no allocation.
/// </summary>
internal sealed class Accumulator
{
    private const int StripesMax = 8;

    private readonly Stripe[] _stripes;

    /// <param name="isHot">Whether many threads record observations at once.</param>
    public Accumulator(bool isHot) => _stripes = new Stripe[isHot ? Width : 1];

    /// <summary>A power of two, so that the processor's number can be masked.</summary>
    private static int Width { get; } = (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)Math.Min(Environment.ProcessorCount, StripesMax));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(double value, long now)
    {
        ref Stripe stripe = ref _stripes[Thread.GetCurrentProcessorId() & (_stripes.Length - 1)];
        stripe.Enter();
        stripe.Min = stripe.Count == 0 || value < stripe.Min ? value : stripe.Min;
        stripe.Max = stripe.Count == 0 || value > stripe.Max ? value : stripe.Max;
        stripe.Count++;
        stripe.Sum += value;
        stripe.SumOfSquares += value * value;
        stripe.Updated = now;
        stripe.Exit();
    }

    /// <summary>The aggregate of the observations since the last drain.</summary>
    /// <param name="reset">Whether to reset the sums too. No observation is lost or counted twice between the read and the reset.</param>
    public Aggregate Read(bool reset)
    {
        Aggregate all = default;
        for (int i = 0; i < _stripes.Length; i++)
        {
            ref Stripe stripe = ref _stripes[i];
            stripe.Enter();
            var part = new Aggregate(stripe.Count, stripe.Sum, stripe.SumOfSquares, stripe.Min, stripe.Max, stripe.Updated);
            if (reset)
            {
                (stripe.Count, stripe.Sum, stripe.SumOfSquares, stripe.Min, stripe.Max) = (0, 0, 0, 0, 0);
            }

            stripe.Exit();
            all = all.Plus(in part);
        }

        return all;
    }

    /// <summary>Two cache lines: processors fetch them in pairs.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    private struct Stripe
    {
        public long Count;
        public double Sum;
        public double SumOfSquares;
        public double Min;
        public double Max;
        public long Updated;
        private int _isBusy;

        /// <summary>
        /// Takes the spin lock, which is held for a few instructions that cannot fail. If the holder is preempted, waiting threads yield.
        /// </summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Enter()
        {
            if (Interlocked.CompareExchange(ref _isBusy, 1, 0) != 0)
            {
                Spin();
            }
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Exit() => Volatile.Write(ref _isBusy, 0);

        [MethodImpl(MethodImplOptions.NoInlining)]
        private void Spin()
        {
            var wait = default(SpinWait);
            do
            {
                wait.SpinOnce(sleep1Threshold: -1);
            }
            while (Interlocked.CompareExchange(ref _isBusy, 1, 0) != 0);
        }
    }
}
