WITH touch AS (
  SELECT placement, amount, row_number() OVER (PARTITION BY order_id ORDER BY shown_at DESC) AS recency
  FROM sales JOIN customers USING (customer_id) JOIN users USING (email) JOIN impressions USING (user_id)
  WHERE brand = 'acme' AND sold_at >= '2026-10-05' AND sold_at < '2026-12-14'
    AND shown_at <= sold_at AND shown_at > sold_at - interval '14 days'
), earned AS (
  SELECT placement, sum(amount) AS revenue FROM touch WHERE recency = 1 GROUP BY 1
), paid AS (
  SELECT placement, sum(cost_millis) / 1000.0 AS cost FROM impressions GROUP BY 1
)
SELECT placement, revenue, cost, revenue / cost AS return_on_spend
FROM earned JOIN paid USING (placement) ORDER BY 1;
