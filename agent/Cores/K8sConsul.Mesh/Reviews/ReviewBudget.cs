namespace K8sConsul.Mesh.Reviews;

/// <summary>Bounds the work of one review, which would otherwise grow with the square of the number of rules.</summary>
internal sealed class ReviewBudget
{
    /// <summary>Each is compiled, and keeps its memory until the review ends.</summary>
    private const int RegexesMax = 128;

    /// <summary>A step is a lookup or a comparison of a short path. The largest gateway has 200 for each of its matches.</summary>
    private const int StepsMax = 4_000_000;

    private const int CharactersPerStep = 64;

    private long _steps;
    private int _regexes;

    /// <summary>If it has grown during a check, the result of that check means nothing.</summary>
    public int Refusals { get; private set; }

    public bool HasSteps => _steps <= StepsMax;

    public bool TrySpend(int steps, int characters = 0)
    {
        _steps += steps + (characters / CharactersPerStep);
        return Grant(HasSteps);
    }

    public bool TryCompile(int regexes)
    {
        _regexes += regexes;
        return Grant(regexes == 0 || _regexes <= RegexesMax);
    }

    private bool Grant(bool isGranted)
    {
        if (!isGranted)
        {
            Refusals++;
        }

        return isGranted;
    }
}
