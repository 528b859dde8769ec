SELECT date_trunc('week', sold_at) AS week, count(*) AS orders, sum(amount) AS revenue
FROM sales JOIN customers c USING (customer_id)
WHERE brand = 'acme' AND sold_at >= '2026-10-05' AND sold_at < '2026-12-14' AND EXISTS (
  SELECT FROM impressions JOIN users u USING (user_id)
  WHERE u.email = c.email AND shown_at <= sold_at AND shown_at > sold_at - interval '14 days'
)
GROUP BY 1 ORDER BY 1;
