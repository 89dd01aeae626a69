using Hocon.Syntax;

namespace Hocon;

/// <summary>A value has another type than the program expects. The message starts with file and line.</summary>
internal sealed class HoconException : Exception
{
    internal HoconException(string message) : base(message)
    {
    }
}

/// <summary>The text is not valid HOCON, or a substitution or include was not found. The message starts with file and
/// line.</summary>
internal sealed class HoconParserException : Exception
{
    internal HoconParserException(string message) : base(message)
    {
    }

    internal HoconParserException(Origin origin, string message, Exception? innerException = null)
        : base(origin == default ? message : $"{origin}: {message}", innerException)
    {
        LineNumber = origin.Line;
        LinePosition = origin.Column;
    }

    /// <summary>The line of the error, counted from 1, or 0 if it is unknown.</summary>
    public int LineNumber { get; }

    /// <summary>The column of the error, counted from 1, or 0 if it is unknown.</summary>
    public int LinePosition { get; }
}
