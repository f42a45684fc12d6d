using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Http1;

/// <summary>Finds out whether a server that does not read a body could take its start for a request line.</summary>
/// <remarks>Any white space counts, because some servers are lenient. JSON, XML and forms are decided within a few bytes.</remarks>
internal struct RequestLineDetector
{
    /// <summary>Bounds the work for each part. No method is longer, and any other part that is counts as a match.</summary>
    private const int PartBytesMax = 64;

    private Part _part;
    private int _partBytes;

    private enum Part
    {
        BeforeMethod,
        Method,
        BeforeTarget,
        Target,
        BeforeVersion,
        Match,
        Mismatch,
    }

    /// <summary>The body begins with a method, and goes on with a path or with a word and a version.</summary>
    public readonly bool IsMatch => _part == Part.Match;

    /// <param name="data">The next bytes of the body.</param>
    public void Read(ReadOnlySpan<byte> data)
    {
        for (int i = 0; i < data.Length && _part < Part.Match; i++)
        {
            Part next = After(_part, data[i]);
            _partBytes = next == _part ? _partBytes + 1 : 1;
            if (_partBytes > PartBytesMax)
            {
                next = next == Part.Method ? Part.Mismatch : Part.Match;
            }

            _part = next;
        }
    }

    private static Part After(Part part, byte next)
    {
        bool isBlank = next is (>= 0x09 and <= 0x0d) or (>= 0x1c and <= 0x20) or 0x85 or 0xa0;
        return part switch
        {
            Part.BeforeMethod when isBlank => Part.BeforeMethod,
            _ when next == '\n' => Part.Mismatch,
            Part.Method or Part.BeforeTarget when isBlank => Part.BeforeTarget,
            Part.BeforeMethod or Part.Method => HttpSyntax.IsToken([next]) ? Part.Method : Part.Mismatch,
            Part.BeforeTarget => next == '/' ? Part.Match : Part.Target,
            _ when isBlank => Part.BeforeVersion,
            Part.Target => Part.Target,
            _ => next is (byte)'H' or (byte)'h' ? Part.Match : Part.Mismatch,
        };
    }
}
