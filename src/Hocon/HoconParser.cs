using Hocon.Syntax;

namespace Hocon;

/// <summary>The source of an include.</summary>
internal enum HoconCallbackType
{
    /// <summary>A file, which is also the default.</summary>
    File = 0,

    /// <summary>A URL.</summary>
    Url = 1,

    /// <summary>A resource of the program.</summary>
    Resource = 2,
}

/// <summary>Loads the text of an include.</summary>
/// <param name="callbackType">The source of the include.</param>
/// <param name="value">The name. A relative file is already combined with the folder of the file that includes it.</param>
/// <returns>The text. Null or a <see cref="FileNotFoundException"/> means that the include was not found.</returns>
internal delegate Task<string> HoconIncludeCallbackAsync(HoconCallbackType callbackType, string value);

/// <summary>Parses HOCON text and resolves its substitutions.</summary>
internal static class HoconParser
{
    /// <summary>Parses a document.</summary>
    /// <param name="text">The document.</param>
    /// <param name="includeCallback">Without it, includes are ignored unless they are required.</param>
    /// <exception cref="HoconParserException">The text is empty or not HOCON.</exception>
    public static HoconRoot Parse(string text, HoconIncludeCallbackAsync? includeCallback = null)
    {
        if (string.IsNullOrWhiteSpace(text))
            throw new HoconParserException("The text is empty. An empty configuration must be written as {}.");
        return new HoconRoot(new HoconValue(DocumentParser.Parse(text, include => Load(include, includeCallback))));
    }

    private static string? Load(Include include, HoconIncludeCallbackAsync? callback)
    {
        var kind = include.Kind switch
        {
            IncludeKind.Url => HoconCallbackType.Url,
            IncludeKind.Resource => HoconCallbackType.Resource,
            _ => HoconCallbackType.File,
        };
        try
        {
            return callback?.Invoke(kind, include.Name).GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e)
        {
            throw new HoconParserException(include.Origin, $"failed to include '{include.Name}': {e.Message}", e);
        }
    }
}
