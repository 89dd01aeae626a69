namespace ActorBroker.Apis;

internal static class RequestParts
{
    /// <summary>Answers the parts of a request one after the other, so that a long request can't flood the actors with messages.</summary>
    public static async ValueTask<TResponse[]> InOrderAsync<TPart, TResponse>(this TPart[] parts, Func<TPart, Task<TResponse>> answer)
    {
        var answers = new TResponse[parts.Length];
        for (var i = 0; i < answers.Length; i++) answers[i] = await answer(parts[i]).ConfigureAwait(false);
        return answers;
    }

    /// <summary>Answers the topics of a request one after the other, and the partitions of a topic at the same time.</summary>
    public static ValueTask<TResponse[]> ByTopicAsync<TTopic, TPartition, TResponse>(
        this TTopic[] topics, Func<TTopic, IEnumerable<Task<TPartition>>> partitions, Func<TTopic, TPartition[], TResponse> answer) =>
        topics.InOrderAsync(async topic => answer(topic, await Task.WhenAll(partitions(topic)).ConfigureAwait(false)));
}
