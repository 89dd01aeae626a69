using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Sinks;

namespace ActorBroker.Tests.Unit.Core.Sinks;

/// <summary>A short notation for the sinks in tests: <c>NAME?KEY=VALUE&amp;KEY=VALUE</c>.</summary>
internal static class SinkTexts
{
    public static Sink SinkOf(string text) => Sink.Of(ImageOf(text));

    public static SinkImage ImageOf(string text)
    {
        var parts = text.Split('?', '&');
        var options = parts.Skip(1).Select(option => option.Split('=', 2)).ToImmutableSortedDictionary(each => each[0], each => each[1]);
        return new(new(1), parts[0], new(2), Revision: 0, options);
    }
}
