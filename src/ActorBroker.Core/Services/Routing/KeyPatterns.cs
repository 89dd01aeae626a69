using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Routing;

/// <summary>Finds the patterns that match a routing key, for exchanges of the type topic.</summary>
/// <remarks>
/// <para>The words of a key are separated by dots; the empty key has none. In a pattern, <c>*</c> stands for one word, and <c>#</c> for any
/// number of words, also none.</para>
/// <para>The patterns form a tree, by their words. For each word of the key, the search has a set of nodes, so its time is limited by the
/// number of words and nodes, whatever the patterns are.</para>
/// </remarks>
internal sealed class KeyPatterns
{
    private readonly Node _root = new(0, isAnyWords: false);

    public KeyPatterns(IEnumerable<BindingImage> bindings)
    {
        var number = 0;
        foreach (var binding in bindings)
        {
            var node = _root;
            foreach (var range in Words(binding.Key)) node = node.After(binding.Key[range], ++number);
            (node.Targets ??= []).Add(binding.Target);
        }
    }

    public void Find(ReadOnlySpan<char> key, BindingSearch search)
    {
        var reached = search.Reached;
        search.Visited.Clear();
        Reach(_root, search);
        foreach (var range in Words(key))
        {
            var count = reached.Count;
            if ((search.StepsLeft -= count + 1) < 0) break;
            search.Visited.Clear();
            for (var i = 0; i < count; i++)
            {
                var node = reached[i];
                if (node.IsAnyWords) Reach(node, search);
                if (node.AnyWord is { } any) Reach(any, search);
                if (node.Find(key[range]) is { } same) Reach(same, search);
            }
            reached.RemoveRange(0, count);
        }
        foreach (var node in reached)
            if (node.Targets is { } targets) search.Found.AddRange(targets);
        reached.Clear();
    }

    private static void Reach(Node node, BindingSearch search)
    {
        if (node.IsAnyWords && !search.Visited.Add(node.Number)) return; // Only one way leads to each other node.
        search.Reached.Add(node);
        if (node.AnyWords is { } none) Reach(none, search); // # also stands for no word.
    }

    private static MemoryExtensions.SpanSplitEnumerator<char> Words(ReadOnlySpan<char> key)
    {
        var words = key.Split('.');
        if (key.IsEmpty) words.MoveNext(); // Otherwise the empty key would have one word.
        return words;
    }

    internal sealed class Node(int number, bool isAnyWords)
    {
        private Dictionary<string, Node>? _words;

        public int Number => number;

        /// <summary>True if this is the node of <c>#</c>.</summary>
        public bool IsAnyWords { get; } = isAnyWords;

        public Node? AnyWord { get; private set; }

        public Node? AnyWords { get; private set; }

        public List<Target>? Targets { get; set; }

        public Node? Find(ReadOnlySpan<char> word) =>
            _words is not null && _words.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(word, out var node) ? node : null;

        /// <summary>Returns the node that follows this node for a word of a pattern, and creates it if needed.</summary>
        public Node After(string word, int newNumber)
        {
            if (word == "#") return IsAnyWords ? this : AnyWords ??= new(newNumber, isAnyWords: true); // #.# is the same as #.
            if (word == "*") return AnyWord ??= new(newNumber, isAnyWords: false);
            _words ??= new(StringComparer.Ordinal);
            if (!_words.TryGetValue(word, out var node)) _words[word] = node = new(newNumber, isAnyWords: false);
            return node;
        }
    }
}
