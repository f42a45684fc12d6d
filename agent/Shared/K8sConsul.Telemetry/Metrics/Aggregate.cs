namespace K8sConsul.Metrics;

/// <summary>A summary of many observations, like go-metrics' <c>AggregateSample</c>.</summary>
/// <param name="Count">The number of observations.</param>
/// <param name="SumOfSquares">Needed for the standard deviation.</param>
/// <param name="Min">0 when there were no observations, and so is <paramref name="Max"/>.</param>
/// <param name="Updated">The time of the last observation, on the registry's monotonic clock.</param>
public readonly record struct Aggregate(long Count, double Sum, double SumOfSquares, double Min, double Max, long Updated)
{
    public double Mean => Count == 0 ? 0 : Sum / Count;

    /// <summary>
    /// The sample standard deviation. Rounding can make the variance negative; this then returns 0, where go-metrics returns NaN.
    /// </summary>
    public double StandardDeviation
    {
        get
        {
            double divisor = (double)Count * (Count - 1);
            return divisor == 0 ? 0 : Math.Sqrt(Math.Max((Count * SumOfSquares) - (Sum * Sum), 0) / divisor);
        }
    }

    /// <summary>The sum per second of the interval.</summary>
    public double Rate(TimeSpan interval) => Sum / interval.TotalSeconds;

    public Aggregate Plus(in Aggregate other)
    {
        if (Count == 0 || other.Count == 0)
        {
            return Count == 0 ? other : this;
        }

        return new Aggregate(
            Count + other.Count,
            Sum + other.Sum,
            SumOfSquares + other.SumOfSquares,
            Math.Min(Min, other.Min),
            Math.Max(Max, other.Max),
            Math.Max(Updated, other.Updated));
    }
}
