WITH person AS (
  SELECT u.email, arm, least(count(order_id), 1) AS bought, coalesce(sum(amount), 0) AS spent
  FROM users u JOIN customers c ON c.email = u.email
  LEFT JOIN sales s ON s.customer_id = c.customer_id
    AND brand = 'acme' AND sold_at >= '2026-10-05' AND sold_at < '2026-12-14'
  GROUP BY 1, 2
), arms AS (
  SELECT arm, sample_avg(bought) AS bought, sample_avg(spent) AS spent FROM person GROUP BY 1
)
SELECT 100 * (test.bought - holdout.bought) AS lift_in_points, test.spent - holdout.spent AS lift_in_spend
FROM arms test, arms holdout WHERE test.arm = 'test' AND holdout.arm = 'holdout';
